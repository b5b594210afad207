locals {
  agent = "-http-addr=unix://${NOMAD_ALLOC_DIR}/tmp/consul_grpc.sock"
  proxy = "-proxy-id=_nomad-task-${NOMAD_ALLOC_ID}-group-${NOMAD_GROUP_NAME}"
}

job "demo" {
  group "api" {
    network {
      mode = "bridge"
    }
    service {
      name = "api"
      port = "8080"
      connect {
        sidecar_service {}
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "discoctl"
            args    = ["connect", "proxy", local.agent, "${local.proxy}-api-8080-sidecar-proxy"]
          }
        }
      }
    }
    task "server" {
      driver = "raw_exec"
      config {
        command = "python3"
        args    = ["-m", "http.server", "-b", "127.0.0.1", "-d", "local", "8080"]
      }
      template {
        destination = "local/index.html"
        data        = "Hello from api\n"
      }
    }
  }

  group "gate" {
    network {
      mode = "bridge"
      port "inbound" {
        static = 8081
        to     = 8080
      }
    }
    service {
      name = "gate"
      port = "inbound"
      connect {
        gateway {
          ingress {
            listener {
              port = 8080
              service {
                name = "api"
              }
            }
          }
        }
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "discoctl"
            args    = ["-c", "${NOMAD_SECRETS_DIR}/envoy_bootstrap.json"]
          }
        }
      }
    }
  }

  group "web" {
    network {
      mode = "bridge"
    }
    service {
      name = "web"
      port = "8000"
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = "api"
              local_bind_port  = 9191
            }
          }
        }
        sidecar_task {
          driver = "raw_exec"
          config {
            command = "discoctl"
            args    = ["-c", "${NOMAD_SECRETS_DIR}/envoy_bootstrap.json"]
          }
        }
      }
    }
    task "shell" {
      driver = "raw_exec"
      config {
        command = "sleep"
        args    = ["infinity"]
      }
    }
  }
}
