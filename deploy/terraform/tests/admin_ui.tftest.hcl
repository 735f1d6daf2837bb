# The Admin UI, with a mocked provider.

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

run "off_by_default_and_a_file_of_the_image_is_allowed" {
  command = plan

  variables {
    config = "admin_ui_password_file = '/etc/admin.password'"
  }

  assert {
    condition     = local.settings.BACKEND_PARAMETERS == "{}" && !strcontains(jsonencode(local.environment), "ADMIN_UI")
    error_message = "The user data has changed for those who do not use the parameter, which replaces their nodes."
  }
}

run "beside_the_secrets_of_a_backend" {
  command = plan

  variables {
    admin_ui_password_parameter = "/shop/admin"
    backend                     = { auth_secret_parameter = "/shop/auth" }
    environment                 = { GOSSAMER_ADMIN_UI_DIR = "/srv/admin" }
  }

  assert {
    condition = toset(one([for it in jsondecode(aws_iam_role_policy.node.policy).Statement : it.Resource if it.Sid == "ReadSecrets"])) == toset([
      for name in ["secret", "shop/auth", "shop/admin"] : "arn:aws:ssm:eu-west-1:123456789012:parameter/${name}"
    ])
    error_message = "Nodes must read exactly their parameters."
  }

  assert {
    condition     = local.settings.BACKEND_PARAMETERS == jsonencode({ admin_ui_password = "/shop/admin", auth_secret = "/shop/auth" })
    error_message = "An instance must fetch both parameters."
  }

  assert {
    condition     = local.environment.GOSSAMER_ADMIN_UI_DIR == "/srv/admin"
    error_message = "The package's page replaces the user's."
  }
}

run "own_page_in_the_config" {
  command = plan

  variables {
    admin_ui_password_parameter = "/chat/admin"
    config                      = "admin_ui_dir = '/srv/admin'"
  }

  assert {
    condition     = !contains(keys(local.environment), "GOSSAMER_ADMIN_UI_DIR")
    error_message = "The package's page replaces the user's."
  }
}

run "password_instead_of_a_name" {
  command = plan

  variables {
    admin_ui_password_parameter = "0123456789abcdef0123456789abcdef"
  }

  expect_failures = [var.admin_ui_password_parameter]
}

run "second_password_in_the_config" {
  command = plan

  variables {
    admin_ui_password_parameter = "/chat/admin"
    config                      = "admin_ui_password_file = '/etc/admin.password'"
  }

  expect_failures = [var.admin_ui_password_parameter]
}

run "second_password_in_a_variable" {
  command = plan

  variables {
    admin_ui_password_parameter = "/chat/admin"
    environment                 = { GOSSAMER_ADMIN_UI_PASSWORD = "correct horse" }
  }

  expect_failures = [var.admin_ui_password_parameter]
}

run "second_password_in_a_flag" {
  command = plan

  variables {
    admin_ui_password_parameter = "/chat/admin"
    command                     = ["/usr/bin/gossamer", "--admin-ui-password-file=/etc/admin.password"]
  }

  expect_failures = [var.admin_ui_password_parameter]
}
