variable "cluster_name" {
  description = "Name of the EKS cluster. Its authentication mode must include API, and it needs the add-on eks-pod-identity-agent."
  type        = string

  validation {
    condition     = length(var.cluster_name) <= 52
    error_message = "The cluster_name may have at most 52 characters, because it is a part of the names of IAM roles."
  }
}

variable "subnets" {
  description = "ID of one subnet for the nodes in each zone, such as {us-east-1a = \"subnet-0123\"}."
  type        = map(string)
}

variable "instance_types" {
  description = "Maximum number of nodes in each zone, by instance type."
  type        = map(number)
  default     = { "g5.xlarge" = 4 }

  validation {
    condition     = alltrue([for type in keys(var.instance_types) : can(regex("^(g4dn|g5|g6|gr6|g6e|p4d|p4de|p5|p5e|p5en)\\.", type))])
    error_message = "The module supports the families g4dn, g5, g6, gr6, g6e, p4d, p4de, p5, p5e and p5en."
  }
}

variable "security_group_ids" {
  description = <<-EOT
    Security groups of the nodes. Default: the cluster security group of EKS.
    With the module terraform-aws-modules/eks, use its node_security_group_id.
  EOT
  type        = list(string)
  default     = null
}

variable "volume_size" {
  description = "Size of the root volume in GiB. The images of Ray with CUDA need more than 20 GiB each."
  type        = number
  default     = 200
}

variable "fast_image_pull" {
  description = "Pull and unpack the layers of images in parallel, and raise the throughput of the root volume to 600 MiB/s for that. The feature is experimental in EKS, and the volume costs more."
  type        = bool
  default     = false
}

variable "configuration" {
  description = "More fields for the configuration file of capmgr, such as limits, defaults and queues."
  type        = any
  default = {
    limits   = { maxHourlyCost = "10.00" }
    defaults = { scaling = { maxGPUs = 4 } }
  }
}
