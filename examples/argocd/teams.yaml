# Syncs the teams and their workloads. Apply it when the Application capmgr is healthy.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: teams
  namespace: argocd
  annotations:
    # This keeps the Application in sync while capmgr has resized a RayCluster.
    argocd.argoproj.io/compare-options: ServerSideDiff=true,IncludeMutationWebhook=true
spec:
  project: default
  source:
    repoURL: https://git.example.com/capmgr
    targetRevision: main
    path: examples/argocd/teams
  destination: {server: "https://kubernetes.default.svc"}
  syncPolicy:
    automated: {prune: true, selfHeal: true}
