# This CloudFormation template creates the SQS queue for aws.interruptionQueue, and the EventBridge rules that send
# notices to it.
AWSTemplateFormatVersion: "2010-09-09"
Description: Notices of interrupted EC2 instances for capmgr
Parameters:
  ClusterName: {Type: String}
Resources:
  Queue:
    Type: AWS::SQS::Queue
    Properties:
      QueueName: {"Fn::Sub": "capmgr-${ClusterName}"}
      # Keep notices for four days, because maintenance is announced only once and capmgr might not be running at that
      # moment.
      MessageRetentionPeriod: 345600
      SqsManagedSseEnabled: true
  QueuePolicy:
    Type: AWS::SQS::QueuePolicy
    Properties:
      Queues: [{Ref: Queue}]
      PolicyDocument:
        Version: "2012-10-17"
        Statement:
        - Effect: Allow
          Principal: {Service: events.amazonaws.com}
          Action: sqs:SendMessage
          Resource: {"Fn::GetAtt": [Queue, Arn]}
          Condition:
            ArnLike: {"aws:SourceArn": {"Fn::Sub": "arn:${AWS::Partition}:events:${AWS::Region}:${AWS::AccountId}:rule/*"}}
  SpotInterruptions:
    Type: AWS::Events::Rule
    Properties:
      EventPattern:
        source: [aws.ec2]
        detail-type: [EC2 Spot Instance Interruption Warning, EC2 Capacity Reservation Instance Interruption Warning]
      Targets: [{Id: queue, Arn: {"Fn::GetAtt": [Queue, Arn]}}]
  # These notices come earlier, but many such instances are not interrupted. Pods are only evicted with
  # aws.evictOnRebalanceRecommendation in the configuration.
  RebalanceRecommendations:
    Type: AWS::Events::Rule
    Properties:
      EventPattern:
        source: [aws.ec2]
        detail-type: [EC2 Instance Rebalance Recommendation]
      Targets: [{Id: queue, Arn: {"Fn::GetAtt": [Queue, Arn]}}]
  ScheduledChanges:
    Type: AWS::Events::Rule
    Properties:
      EventPattern:
        source: [aws.health]
        detail-type: [AWS Health Event]
        detail: {service: [EC2], eventTypeCategory: [scheduledChange]}
      Targets: [{Id: queue, Arn: {"Fn::GetAtt": [Queue, Arn]}}]
