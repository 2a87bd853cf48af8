#!/usr/bin/env bash
# Finishes setting up the GPU node groups from eksctl.yaml, and prints a capmgr configuration for them:
#
#   deploy/eks/eksctl.sh >config.yaml
#
# This script is needed because eksctl cannot enable scale-in protection or tag launch templates, and because it chooses
# the names of the Auto Scaling groups itself.
set -euo pipefail
cluster=capmgr-try
export AWS_REGION=us-east-1 AWS_DEFAULT_REGION=us-east-1

cat <<EOF
apiVersion: config.capmgr.io/v1alpha1
kind: CapacityManagerConfiguration
defaultQueue: default
webhook: {}
aws: {region: $AWS_REGION, clusterName: $cluster}
# One GPU, so that workloads compete for it.
limits: {maxNodes: 1, maxHourlyCost: "2.00"}
defaults: {scaling: {maxGPUs: 1}}
nodeGroups:
EOF
for zone in a b; do
  group=$(aws autoscaling describe-auto-scaling-groups --output text \
    --query "AutoScalingGroups[?starts_with(AutoScalingGroupName, 'eksctl-$cluster-nodegroup-g5-xlarge-$zone-')].AutoScalingGroupName")
  template=$(aws autoscaling describe-auto-scaling-groups --auto-scaling-group-names "$group" --output text \
    --query 'AutoScalingGroups[0].LaunchTemplate.LaunchTemplateId')
  aws autoscaling update-auto-scaling-group --auto-scaling-group-name "$group" --new-instances-protected-from-scale-in
  aws ec2 create-tags --resources "$template" --tags Key=capmgr.io/managed,Value=true "Key=capmgr.io/cluster,Value=$cluster"
  cat <<EOF
- name: g5-xlarge-$zone
  provider: aws
  aws: {autoScalingGroup: $group}
  zone: $AWS_REGION$zone
  taints: [{key: nvidia.com/gpu, effect: NoSchedule}]
  maxNodes: 4
EOF
done
