package terraform

import (
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tfprotov5"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// schema lists arguments and attributes as space-separated names. A name can end in a colon and a key of types.
// Otherwise, its type is string.
type schema struct {
	required, optional, computed string
	blocks                       map[string]schema
}

var types = map[string]tftypes.Type{
	"":              tftypes.String,
	"number":        tftypes.Number,
	"bool":          tftypes.Bool,
	"list":          tftypes.List{ElementType: tftypes.String},
	"set":           tftypes.Set{ElementType: tftypes.String},
	"map":           tftypes.Map{ElementType: tftypes.String},
	"certificate":   objects("data"),
	"networkconfig": objects("service_ipv4_cidr"),
	"vpcconfig":     objects("cluster_security_group_id"),
}

func objects(field string) tftypes.Type {
	return tftypes.List{ElementType: tftypes.Object{AttributeTypes: map[string]tftypes.Type{field: tftypes.String}}}
}

// resources lists the resources that deploy/eks/terraform uses, with the arguments that it sets. The names and types
// match hashicorp/aws 6.25. Before you add an argument here, look it up in the provider's documentation.
var resources = map[string]schema{
	"aws_autoscaling_group": {
		required: "max_size:number min_size:number",
		optional: "name force_delete:bool protect_from_scale_in:bool suspended_processes:set vpc_zone_identifier:set",
		blocks: map[string]schema{
			"launch_template": {optional: "id version"},
			"tag":             {required: "key value propagate_at_launch:bool"},
		},
	},
	"aws_cloudwatch_event_rule":   {optional: "name event_pattern", computed: "arn"},
	"aws_cloudwatch_event_target": {required: "arn rule"},
	"aws_ec2_tag":                 {required: "key resource_id value"},
	"aws_eks_access_entry":        {required: "cluster_name principal_arn", optional: "type"},
	"aws_eks_addon":               {required: "addon_name cluster_name"},
	"aws_eks_cluster": {
		required: "name role_arn",
		optional: "version",
		blocks: map[string]schema{
			"access_config": {optional: "authentication_mode bootstrap_cluster_creator_admin_permissions:bool"},
			"vpc_config":    {required: "subnet_ids:set", optional: "endpoint_private_access:bool"},
		},
	},
	"aws_eks_node_group": {
		required: "cluster_name node_role_arn subnet_ids:set",
		optional: "node_group_name disk_size:number instance_types:list",
		blocks: map[string]schema{
			"scaling_config": {required: "desired_size:number max_size:number min_size:number"},
		},
	},
	"aws_eks_pod_identity_association": {required: "cluster_name namespace role_arn service_account"},
	"aws_iam_instance_profile":         {optional: "name role", computed: "arn"},
	"aws_iam_role":                     {required: "assume_role_policy", optional: "name", computed: "arn"},
	"aws_iam_role_policy":              {required: "policy role", optional: "name"},
	"aws_iam_role_policy_attachment":   {required: "policy_arn role"},
	"aws_internet_gateway":             {optional: "vpc_id"},
	"aws_launch_template": {
		optional: "name image_id instance_type tags:map user_data vpc_security_group_ids:set",
		computed: "latest_version:number",
		blocks: map[string]schema{
			"block_device_mappings": {optional: "device_name", blocks: map[string]schema{
				"ebs": {optional: "delete_on_termination encrypted throughput:number volume_size:number volume_type"},
			}},
			"iam_instance_profile": {optional: "arn"},
			"metadata_options":     {optional: "http_put_response_hop_limit:number http_tokens"},
			"tag_specifications":   {optional: "resource_type tags:map"},
		},
	},
	"aws_route": {required: "route_table_id", optional: "destination_cidr_block gateway_id"},
	"aws_sqs_queue": {
		optional: "name message_retention_seconds:number sqs_managed_sse_enabled:bool",
		computed: "arn url",
	},
	"aws_sqs_queue_policy": {required: "policy queue_url"},
	"aws_subnet": {
		required: "vpc_id",
		optional: "availability_zone cidr_block map_public_ip_on_launch:bool tags:map",
	},
	"aws_vpc": {
		optional: "cidr_block enable_dns_hostnames:bool tags:map",
		computed: "main_route_table_id",
	},
}

var dataSources = map[string]schema{
	"aws_caller_identity": {computed: "account_id"},
	"aws_eks_cluster": {
		required: "name",
		computed: "version endpoint certificate_authority:certificate kubernetes_network_config:networkconfig " +
			"vpc_config:vpcconfig",
	},
	"aws_partition":     {computed: "partition"},
	"aws_region":        {computed: "region"},
	"aws_ssm_parameter": {required: "name", computed: "insecure_value"},
	"aws_subnet":        {computed: "availability_zone tags:map"},
}

// toProtocol converts schemas to the types of Terraform's plugin protocol.
func toProtocol(in map[string]schema) map[string]*tfprotov5.Schema {
	out := map[string]*tfprotov5.Schema{}
	for name, s := range in {
		block := s.block()
		block.Attributes = append(block.Attributes, &tfprotov5.SchemaAttribute{
			Name:     "id",
			Type:     tftypes.String,
			Optional: true,
			Computed: true,
		})
		out[name] = &tfprotov5.Schema{Block: block}
	}
	return out
}

func (s schema) block() *tfprotov5.SchemaBlock {
	out := &tfprotov5.SchemaBlock{}
	add := func(names string, a tfprotov5.SchemaAttribute) {
		for _, name := range strings.Fields(names) {
			one := a
			var kind string
			one.Name, kind, _ = strings.Cut(name, ":")
			one.Type = types[kind]
			out.Attributes = append(out.Attributes, &one)
		}
	}
	add(s.required, tfprotov5.SchemaAttribute{Required: true})
	add(s.optional, tfprotov5.SchemaAttribute{Optional: true})
	add(s.computed, tfprotov5.SchemaAttribute{Computed: true})
	for name, nested := range s.blocks {
		out.BlockTypes = append(out.BlockTypes, &tfprotov5.SchemaNestedBlock{
			TypeName: name,
			Block:    nested.block(),
			Nesting:  tfprotov5.SchemaNestedBlockNestingModeList,
		})
	}
	return out
}
