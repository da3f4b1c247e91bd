# Amazon EKS with the AWS Load Balancer Controller: an address inside the VPC. The targets are the nodes, which
# route to a new primary immediately. With target type ip, the load balancer would first have to register the new
# pod.
apiVersion: porpoise.dev/v1
kind: MySQLCluster
metadata: { name: shop }
spec:
  services:
    primary:
      type: LoadBalancer
      loadBalancerClass: service.k8s.aws/nlb
      annotations:
        service.beta.kubernetes.io/aws-load-balancer-scheme: internal
        service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: instance
      sourceRanges: [10.0.0.0/8]
