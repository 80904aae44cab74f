moldau_module(api
  USES moldau::node moldau::telemetry
  COLD "^handlers/(admin|groups|security|share_groups|telemetry|transactions)/|^(announced_features|audited_changes|change_log|internal_topics|loggers|registry)|^security/(audit_log|http_login|login)"
  PRECOMPILED node)
