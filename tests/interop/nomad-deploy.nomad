variable "version" {}
variable "app" {}

job "api" {
  group "api" {
    count          = 2
    shutdown_delay = "5s"
    spread {
      attribute = "${node.unique.name}"
      weight    = 100
    }
    update {
      min_healthy_time = "1s"
    }
    migrate {
      min_healthy_time = "1s"
    }
    network {
      mode = "bridge"
    }
    service {
      name = "api"
      port = "8080"
      check {
        type     = "http"
        path     = "/"
        expose   = true
        interval = "2s"
        timeout  = "30s"
      }
      connect {
        sidecar_service {
          proxy {
            upstreams {
              destination_name = "db"
              local_bind_port  = 9192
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
    task "server" {
      driver = "raw_exec"
      config {
        command = "python3"
        args    = ["-S", var.app, "serve", var.version]
      }
    }
  }
}
