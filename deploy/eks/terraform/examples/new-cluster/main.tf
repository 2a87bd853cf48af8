# A new EKS cluster with two nodes for capmgr, KubeRay and the heads of RayClusters, and with GPU nodes that capmgr launches.
#
# The subnets are public, because a NAT gateway costs as much as a small instance, and images with CUDA are large. The security
# group allows no connections from outside of the cluster.

terraform {
  required_providers {
    aws = {
      source  = "hashicorp/aws"
      version = "~> 6.0"
    }
  }
}

provider "aws" {
  region = var.region
}

variable "region" {
  description = "AWS region."
  type        = string
  default     = "us-east-1"
}

variable "zones" {
  description = "Availability zones with g5 instances."
  type        = list(string)
  default     = ["us-east-1a", "us-east-1b"]
}

variable "cluster_name" {
  description = "Name of the new cluster."
  type        = string
  default     = "ray"
}

variable "kubernetes_version" {
  description = "Kubernetes version of the cluster."
  type        = string
  default     = "1.37"
}

resource "aws_vpc" "this" {
  cidr_block           = "10.0.0.0/16"
  enable_dns_hostnames = true
  tags                 = { Name = var.cluster_name }
}

resource "aws_subnet" "this" {
  for_each                = { for index, zone in var.zones : zone => index }
  vpc_id                  = aws_vpc.this.id
  availability_zone       = each.key
  cidr_block              = cidrsubnet(aws_vpc.this.cidr_block, 4, each.value)
  map_public_ip_on_launch = true
  tags                    = { Name = "${var.cluster_name}-${each.key}" }
}

resource "aws_internet_gateway" "this" {
  vpc_id = aws_vpc.this.id
}

resource "aws_route" "internet" {
  route_table_id         = aws_vpc.this.main_route_table_id
  destination_cidr_block = "0.0.0.0/0"
  gateway_id             = aws_internet_gateway.this.id
}

data "aws_partition" "current" {}

resource "aws_iam_role" "this" {
  for_each = { cluster = "eks", node = "ec2" }
  name     = "${var.cluster_name}-${each.key}"
  assume_role_policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Principal = { Service = "${each.value}.amazonaws.com" }, Action = "sts:AssumeRole" }]
  })
}

resource "aws_iam_role_policy_attachment" "this" {
  for_each = {
    AmazonEKSClusterPolicy             = "cluster"
    AmazonEKSWorkerNodePolicy          = "node"
    AmazonEKS_CNI_Policy               = "node"
    AmazonEC2ContainerRegistryPullOnly = "node"
  }
  role       = aws_iam_role.this[each.value].name
  policy_arn = "arn:${data.aws_partition.current.partition}:iam::aws:policy/${each.key}"
}

resource "aws_eks_cluster" "this" {
  name     = var.cluster_name
  version  = var.kubernetes_version
  role_arn = aws_iam_role.this["cluster"].arn

  access_config {
    authentication_mode                         = "API"
    bootstrap_cluster_creator_admin_permissions = true
  }

  vpc_config {
    subnet_ids              = [for subnet in aws_subnet.this : subnet.id]
    endpoint_private_access = true
  }

  depends_on = [aws_iam_role_policy_attachment.this]
}

resource "aws_eks_node_group" "system" {
  cluster_name    = aws_eks_cluster.this.name
  node_group_name = "system"
  node_role_arn   = aws_iam_role.this["node"].arn
  subnet_ids      = [for subnet in aws_subnet.this : subnet.id]
  instance_types  = ["m5.xlarge"]
  disk_size       = 80 # Ray heads usually run the GPU image, which does not fit the default of 20 GiB.

  scaling_config {
    min_size     = 2
    max_size     = 2
    desired_size = 2
  }

  depends_on = [aws_iam_role_policy_attachment.this, aws_route.internet]
}

resource "aws_eks_addon" "pod_identity" {
  cluster_name = aws_eks_cluster.this.name
  addon_name   = "eks-pod-identity-agent"
}

module "capmgr" {
  source = "../.."

  # The ID equals the name, but is unknown until the cluster exists. Using it keeps Terraform from looking up the
  # cluster too early.
  cluster_name   = aws_eks_cluster.this.id
  subnets        = { for zone, subnet in aws_subnet.this : zone => subnet.id }
  instance_types = { "g5.xlarge" = 4 }
}

output "capmgr_config" {
  description = "The configuration file of capmgr."
  value       = module.capmgr.capmgr_config
}
