# GPU nodes for an EKS cluster that capmgr launches and terminates: one Auto Scaling group for each instance type and zone.

data "aws_region" "current" {}

data "aws_caller_identity" "current" {}

data "aws_partition" "current" {}

data "aws_eks_cluster" "this" {
  name = var.cluster_name
}

data "aws_subnet" "this" {
  for_each = var.subnets
  id       = each.value

  lifecycle {
    postcondition {
      condition     = self.availability_zone == each.key
      error_message = "Subnet ${self.id} is in ${self.availability_zone}, not in ${each.key}."
    }
  }
}

# This is the EKS image with the NVIDIA driver. Each new release creates a new version of the launch templates, which
# affects only new nodes.
data "aws_ssm_parameter" "image" {
  name = "/aws/service/eks/optimized-ami/${data.aws_eks_cluster.this.version}/amazon-linux-2023/x86_64/nvidia/recommended/image_id"
}

locals {
  # capmgr may change only the Auto Scaling groups and instances that have these tags, and may use only launch templates
  # that have them.
  tags = {
    "capmgr.io/managed" = "true"
    "capmgr.io/cluster" = var.cluster_name
  }

  security_group_ids = coalesce(var.security_group_ids, [data.aws_eks_cluster.this.vpc_config[0].cluster_security_group_id])

  groups = merge([
    for type, max in var.instance_types : {
      for zone, subnet in var.subnets : "${replace(type, ".", "-")}-${zone}" => { type = type, zone = zone, subnet = subnet, max = max }
    }
  ]...)

  # Keeps pods without GPUs away.
  taint = { key = "nvidia.com/gpu", effect = "NoSchedule" }

  gpu_models = {
    g4dn = "t4", g5 = "a10g", g6 = "l4", gr6 = "l4", g6e = "l40s", p4d = "a100", p4de = "a100", p5 = "h100", p5e = "h200", p5en = "h200"
  }
  accelerators = { for type in keys(var.instance_types) : type => "nvidia-${local.gpu_models[split(".", type)[0]]}" }

  node_configs = {
    for type, accelerator in local.accelerators : type => {
      apiVersion = "node.eks.aws/v1alpha1"
      kind       = "NodeConfig"
      spec = merge(var.fast_image_pull ? { featureGates = { FastImagePull = true } } : {}, {
        cluster = {
          name                 = var.cluster_name
          apiServerEndpoint    = data.aws_eks_cluster.this.endpoint
          certificateAuthority = data.aws_eks_cluster.this.certificate_authority[0].data
          cidr                 = data.aws_eks_cluster.this.kubernetes_network_config[0].service_ipv4_cidr
        }
        kubelet = {
          config = { registerWithTaints = [local.taint] }
          # NVIDIA's device plugin runs only on nodes with the second label. The images set that label themselves only
          # since Kubernetes 1.35.
          flags = ["--node-labels=k8s.amazonaws.com/accelerator=${accelerator},nvidia.com/gpu.present=true"]
        }
      })
    }
  }
}

resource "aws_launch_template" "gpu" {
  for_each = var.instance_types

  name                   = "${var.cluster_name}-${replace(each.key, ".", "-")}"
  instance_type          = each.key
  image_id               = data.aws_ssm_parameter.image.insecure_value
  vpc_security_group_ids = local.security_group_ids
  tags                   = local.tags

  user_data = base64encode(<<-EOT
    MIME-Version: 1.0
    Content-Type: multipart/mixed; boundary="//"

    --//
    Content-Type: application/node.eks.aws

    ${yamlencode(local.node_configs[each.key])}
    --//--
  EOT
  )

  iam_instance_profile {
    arn = aws_iam_instance_profile.node.arn
  }

  # Pods do not get the credentials of the node.
  metadata_options {
    http_tokens                 = "required"
    http_put_response_hop_limit = 1
  }

  block_device_mappings {
    device_name = "/dev/xvda"
    ebs {
      volume_type           = "gp3"
      volume_size           = var.volume_size
      throughput            = var.fast_image_pull ? 600 : null
      encrypted             = true
      delete_on_termination = true
    }
  }

  dynamic "tag_specifications" {
    for_each = ["instance", "volume", "network-interface"]
    content {
      resource_type = tag_specifications.value
      tags          = local.tags
    }
  }
}

resource "aws_autoscaling_group" "gpu" {
  for_each = local.groups

  name                = "${var.cluster_name}-${each.key}"
  vpc_zone_identifier = [each.value.subnet]

  # The desired capacity is not set here: capmgr changes it when it launches and terminates instances.
  min_size = 0
  max_size = each.value.max

  # Only capmgr decides which nodes are terminated.
  protect_from_scale_in = true
  suspended_processes   = ["AZRebalance"]

  # Without this, protected instances would prevent Terraform from deleting the group.
  force_delete = true

  launch_template {
    id      = aws_launch_template.gpu[each.value.type].id
    version = aws_launch_template.gpu[each.value.type].latest_version
  }

  dynamic "tag" {
    for_each = merge(local.tags, {
      "Name"                                      = "${var.cluster_name}-${each.key}"
      "kubernetes.io/cluster/${var.cluster_name}" = "owned"
    })
    content {
      key                 = tag.key
      value               = tag.value
      propagate_at_launch = true
    }
  }
}
