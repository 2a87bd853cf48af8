# This is the SQS queue for interruption notices. It matches ../interruption-queue.yaml, which also provides the event
# patterns.

locals {
  event_patterns = {
    for name, resource in yamldecode(file("${path.module}/../interruption-queue.yaml")).Resources :
    name => jsonencode(resource.Properties.EventPattern) if resource.Type == "AWS::Events::Rule"
  }

  # The name of a rule has at most 64 characters, which leaves 32 for the cluster.
  short_cluster_name = length(var.cluster_name) <= 32 ? var.cluster_name : "${substr(var.cluster_name, 0, 23)}-${substr(sha256(var.cluster_name), 0, 8)}"
}

resource "aws_sqs_queue" "interruptions" {
  name                      = "capmgr-${var.cluster_name}" # The IAM policies refer to this name.
  message_retention_seconds = 345600                       # Keep maintenance notices for four days.
  sqs_managed_sse_enabled   = true
}

resource "aws_sqs_queue_policy" "interruptions" {
  queue_url = aws_sqs_queue.interruptions.url
  policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Effect    = "Allow"
      Principal = { Service = "events.amazonaws.com" }
      Action    = "sqs:SendMessage"
      Resource  = aws_sqs_queue.interruptions.arn
      Condition = { ArnEquals = { "aws:SourceArn" = [for rule in aws_cloudwatch_event_rule.interruptions : rule.arn] } }
    }]
  })
}

resource "aws_cloudwatch_event_rule" "interruptions" {
  for_each      = local.event_patterns
  name          = "capmgr-${local.short_cluster_name}-${each.key}"
  event_pattern = each.value
}

resource "aws_cloudwatch_event_target" "interruptions" {
  for_each = local.event_patterns
  rule     = aws_cloudwatch_event_rule.interruptions[each.key].name
  arn      = aws_sqs_queue.interruptions.arn
}
