# `terraform test` checks the module and the example without an AWS account.

mock_provider "aws" {
  mock_data "aws_region" {
    defaults = { region = "us-east-1" }
  }
  mock_data "aws_caller_identity" {
    defaults = { account_id = "111122223333" }
  }
  mock_data "aws_partition" {
    defaults = { partition = "aws" }
  }
  mock_data "aws_eks_cluster" {
    defaults = {
      version                   = "1.37"
      endpoint                  = "https://ray.example.com"
      certificate_authority     = [{ data = "Y2E=" }]
      kubernetes_network_config = [{ service_ipv4_cidr = "172.20.0.0/16" }]
      vpc_config                = [{ cluster_security_group_id = "sg-cluster" }]
    }
  }
  mock_resource "aws_eks_cluster" {
    defaults = { id = "ray" }
  }
  mock_data "aws_subnet" {
    defaults = { availability_zone = "us-east-1a" }
  }
}

variables {
  cluster_name   = "ray"
  subnets        = { us-east-1a = "subnet-a" }
  instance_types = { "g5.xlarge" = 4, "g5.12xlarge" = 1 }
}

run "module" {
  # A test of capmgr checks that this file is valid.
  assert {
    condition     = output.capmgr_config == file("tests/config.yaml")
    error_message = "tests/config.yaml differs from:\n${output.capmgr_config}"
  }

  # `capmgr doctor` makes the same checks.
  assert {
    condition = alltrue([for group in aws_autoscaling_group.gpu :
      group.protect_from_scale_in && contains(group.suspended_processes, "AZRebalance") && group.min_size == 0
    ])
    error_message = "Auto Scaling could terminate nodes in use."
  }
  assert {
    condition = alltrue([for group in aws_autoscaling_group.gpu : alltrue([for key, value in local.tags :
      contains(group.tag, { key = key, value = value, propagate_at_launch = true })
    ])])
    error_message = "Instances lack tags that the IAM policies require."
  }

  assert {
    condition = alltrue([for template in aws_launch_template.gpu : alltrue([
      strcontains(base64decode(template.user_data), "nvidia.com/gpu.present=true"),
      strcontains(base64decode(template.user_data), "\"registerWithTaints\":\n      - \"effect\": \"NoSchedule\"\n        \"key\": \"nvidia.com/gpu\""),
      template.tags == tomap(local.tags),
      template.vpc_security_group_ids == toset(["sg-cluster"]),
    ])])
    error_message = "The launch templates lack the label, taint, tags or security group: ${jsonencode(values(aws_launch_template.gpu)[0])}"
  }

  # The module must use every policy in ../iam, except the trust policy for IAM roles for service accounts.
  assert {
    condition = (toset([for name, _ in local.policies : "${name}-policy.json"]) ==
    setsubtract(fileset("../iam", "*-policy.json"), ["trust-policy.json"]))
    error_message = "The module does not use all policies."
  }
  assert {
    condition = alltrue([for policy in local.policies :
      !can(regex("REGION|ACCOUNT_ID|CLUSTER_NAME|NODE_ROLE_NAME|OIDC_PROVIDER", policy)) && can(jsondecode(policy))
    ])
    error_message = "A policy has a placeholder without a value."
  }
}

run "fast_image_pull" {
  variables {
    fast_image_pull = true
  }
  assert {
    condition = alltrue([for template in aws_launch_template.gpu :
      strcontains(base64decode(template.user_data), "\"FastImagePull\": true") && template.block_device_mappings[0].ebs[0].throughput == 600
    ])
    error_message = "The launch templates lack the feature gate or the throughput."
  }
}

run "other_instance_types" {
  variables {
    instance_types = { "g6e.xlarge" = 2, "p5.48xlarge" = 1 }
  }
  assert {
    condition = alltrue([for statement in jsondecode(local.policies["launch"]).Statement :
      toset(statement.Condition.StringLikeIfExists["ec2:InstanceType"]) == toset(keys(var.instance_types))
      if can(statement.Condition.StringLikeIfExists)
    ])
    error_message = "The launch policy does not allow exactly the configured instance types."
  }
  assert {
    condition     = strcontains(base64decode(aws_launch_template.gpu["g6e.xlarge"].user_data), "accelerator=nvidia-l40s,")
    error_message = "The nodes have the label of another GPU."
  }
}

run "other_zone" {
  command = plan
  variables {
    subnets = { us-east-1b = "subnet-b" }
  }
  expect_failures = [data.aws_subnet.this]
}

run "new_cluster" {
  module {
    source = "./examples/new-cluster"
  }
  variables {
    zones = ["us-east-1a"]
  }
  assert {
    condition     = yamldecode(output.capmgr_config).nodeGroups[0].name == "g5-xlarge-us-east-1a"
    error_message = "The example has no node groups."
  }
}
