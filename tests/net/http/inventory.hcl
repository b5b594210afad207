# The agent of tests/net/http/inventory and tests/net/http/previous-responses.
acl {
  enabled = true
  default_policy = "deny"
  tokens {
    initial_management = "5f0c7a52-3d1e-4b6a-9c48-0e2f6b1d7a93"
    agent = "5f0c7a52-3d1e-4b6a-9c48-0e2f6b1d7a93"
  }
}
encrypt = "q6urq6urq6urq6urq6urqw=="
translate_wan_addrs = true
