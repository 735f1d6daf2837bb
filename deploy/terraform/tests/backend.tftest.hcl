# The application `backend`, with a mocked provider.

mock_provider "aws" {
  source          = "./tests/mocks"
  override_during = plan
}

variables {
  package             = "tests/stub_amd64.deb"
  vpc_id              = "vpc-1"
  node_subnet_ids     = ["subnet-1", "subnet-2"]
  balancer_subnet_ids = ["subnet-3", "subnet-4"]
}

run "chat_by_default" {
  command = plan

  variables {
    config      = "hooks = [ ] # none\r\nhook_url = ''\r\nauth_anonymous = false"
    environment = { GOSSAMER_AUTH_JWKS = "" }
  }

  assert {
    condition     = !contains(keys(local.environment), "GOSSAMER_APP") && output.timeouts.stop_timeout == 210
    error_message = "The chat has settings of the backend."
  }
}

run "all_secrets_and_the_longest_times" {
  command = plan

  variables {
    backend = {
      auth_secret_parameter = "/shop/auth"
      hook_secret_parameter = "/shop/hook"
      api_key_parameter     = "/shop/api"
      hook_timeout_seconds  = 44
    }
    command              = ["/usr/bin/gossamer", "--hooks=event"]
    environment          = { GOSSAMER_HOOK_URL = "https://shop.example/hooks" }
    redis_url_parameter  = "redis"
    drain_seconds        = 3000
    late_arrival_seconds = 300
  }

  assert {
    condition = toset(one([for it in jsondecode(aws_iam_role_policy.node.policy).Statement : it.Resource if it.Sid == "ReadSecrets"])) == toset([
      for name in ["secret", "redis", "shop/auth", "shop/hook", "shop/api"] : "arn:aws:ssm:eu-west-1:123456789012:parameter/${name}"
    ])
    error_message = "Nodes must read exactly their parameters."
  }

  assert {
    condition     = output.timeouts.stop_timeout == 3194 && aws_lb_target_group.nodes.deregistration_delay == "3384"
    error_message = "A stop leaves no time for the disconnect hooks."
  }
}

run "options_in_a_file_of_the_package" {
  command = plan

  variables {
    backend = { hook_secret_parameter = "/shop/hook" }
    command = ["/usr/bin/gossamer", "--config", "/etc/shop.toml"]
  }
}

run "longest_drain_with_spot" {
  command = plan

  variables {
    backend       = {}
    config        = "auth_anonymous = true"
    spot          = {}
    drain_seconds = 75
  }
}

run "drain_too_long_for_spot" {
  command = plan

  variables {
    backend       = {}
    config        = "auth_anonymous = true"
    spot          = {}
    drain_seconds = 76
  }

  expect_failures = [var.drain_seconds]
}

run "with_the_chat_page" {
  command = plan

  variables {
    backend    = { auth_secret_parameter = "/shop/auth" }
    serve_chat = true
  }

  expect_failures = [var.backend]
}

run "secret_instead_of_a_name" {
  command = plan

  variables {
    backend = { auth_secret_parameter = "0123456789abcdef0123456789abcdef" }
  }

  expect_failures = [var.backend]
}

run "hook_timeout_in_milliseconds" {
  command = plan

  variables {
    backend = { auth_secret_parameter = "/shop/auth", hook_timeout_seconds = 5000 }
  }

  expect_failures = [var.backend]
}

run "secrets_in_the_user_data" {
  command = plan

  variables {
    config      = "auth_secret = '0123456789abcdef0123456789abcdef'"
    environment = { GOSSAMER_HOOK_SECRET = "whsec_0123456789abcdef0123456789abcdef" }
    command     = ["/usr/bin/gossamer", "--api-key=0123456789abcdef0123456789abcdef"]
  }

  expect_failures = [var.config, var.environment, var.command]
}

run "option_of_the_backend_for_the_chat" {
  command = plan

  variables {
    config = "join_rooms = ['lobby']"
  }

  expect_failures = [aws_launch_template.node]
}

run "hooks_without_a_secret" {
  command = plan

  variables {
    backend = {}
    config  = "hooks = [\n'connect',\n]\nhook_url = 'https://shop.example/hooks'"
  }

  expect_failures = [aws_launch_template.node]
}

run "nobody_is_admitted" {
  command = plan

  variables {
    backend = { api_key_parameter = "/shop/api" }
  }

  expect_failures = [aws_launch_template.node]
}

run "key_set_without_an_audience" {
  command = plan

  variables {
    backend = {}
    config  = "auth_jwks = 'https://login.example/keys'\nauth_issuer = 'login'"
  }

  expect_failures = [aws_launch_template.node]
}

run "key_file_without_an_issuer" {
  command = plan

  variables {
    backend = {}
    config  = <<-TOML
      auth_jwks = "/etc/shop/public.pem"
      auth_audience = ["https://shop.example", "app"]
      auth_user_claim = "user_id"
      whisper_rooms = ["doc:*"]
      whisper_bytes_max = 512
      revocations_max = 1000000
    TOML
  }
}

run "key_url_without_an_issuer" {
  command = plan

  variables {
    backend = {}
    config  = "auth_jwks = 'https://login.example/keys'\nauth_audience = 'shop'"
  }

  expect_failures = [aws_launch_template.node]
}

run "key_url_in_a_variable_without_an_issuer" {
  command = plan

  variables {
    backend     = {}
    config      = "auth_audience = 'shop'"
    environment = { GOSSAMER_AUTH_JWKS = "HTTPS://login.example/keys" }
  }

  expect_failures = [aws_launch_template.node]
}

run "key_url_in_a_flag_without_an_issuer" {
  command = plan

  variables {
    backend = {}
    config  = "auth_audience = 'shop'"
    command = ["/usr/bin/gossamer", "--auth-jwks", "https://login.example/keys"]
  }

  expect_failures = [aws_launch_template.node]
}

run "static_headers_in_the_user_data" {
  command = plan

  variables {
    backend     = { hook_static_headers_parameter = "X-Api-Key: 0123" }
    config      = "hook_static_headers = ['X-Api-Key: 0123']"
    environment = { GOSSAMER_HOOK_STATIC_HEADERS = "X-Api-Key: 0123" }
    command     = ["/usr/bin/gossamer", "--hook-static-headers=X-Api-Key: 0123"]
  }

  expect_failures = [var.backend, var.config, var.environment, var.command]
}
