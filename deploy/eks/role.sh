#!/usr/bin/env bash
# Creates the IAM role of capmgr with the policies in iam/, and gives it to capmgr's ServiceAccount with EKS Pod Identity:
#
#   deploy/eks/role.sh CLUSTER NODE_ROLE [INSTANCE_TYPE...]
#
# NODE_ROLE is the name of the IAM role of the GPU nodes. The remaining arguments are the instance types that capmgr may
# launch, by default g5, g6 and g6e instances. Both the role and the instance types may contain the wildcard *.
set -euo pipefail
cluster=$1 node_role=$2 role=$1-capmgr
shift 2
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/iam"

# arn:PARTITION:eks:REGION:ACCOUNT:cluster/NAME
IFS=: read -r _ partition _ region account _ < <(aws eks describe-cluster --name "$cluster" --query cluster.arn --output text)

values=(-e "s/REGION/$region/" -e "s/ACCOUNT_ID/$account/" -e "s/CLUSTER_NAME/$cluster/" -e "s/NODE_ROLE_NAME/$node_role/")
if (($# > 0)); then
  types=$(printf '"%s", ' "$@")
  values+=(-e "s/\(\"ec2:InstanceType\": \).*/\1[${types%, }]/")
fi

policy() {
  sed "${values[@]}" "$1-policy.json"
}

aws iam create-role --role-name "$role" --assume-role-policy-document "$(policy pod-identity-trust)" --query Role.Arn --output text
for name in read scale launch interruption; do
  aws iam put-role-policy --role-name "$role" --policy-name "$name" --policy-document "$(policy "$name")"
done
aws eks create-pod-identity-association --cluster-name "$cluster" --namespace capmgr-system --service-account capmgr \
  --role-arn "arn:$partition:iam::$account:role/$role" --query association.associationId --output text
