SET GLOBAL group_replication_group_name='0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10',
  GLOBAL group_replication_communication_stack='MYSQL',
  GLOBAL group_replication_local_address='shop-0:3306',
  GLOBAL group_replication_advertise_recovery_endpoints='shop-0:3306',
  GLOBAL group_replication_group_seeds='shop-0:3306,shop-1:3306,shop-2:3306',
  GLOBAL group_replication_member_expel_timeout=0,
  GLOBAL group_replication_unreachable_majority_timeout=10,
  GLOBAL group_replication_autorejoin_tries=0,
  GLOBAL group_replication_exit_state_action='OFFLINE_MODE',
  GLOBAL group_replication_flow_control_mode='DISABLED',
  GLOBAL group_replication_gtid_assignment_block_size=1,
  GLOBAL group_replication_message_cache_size=134217728,
  GLOBAL group_replication_clone_threshold=9223372036854775807,
  GLOBAL group_replication_recovery_reconnect_interval=1,
  GLOBAL group_replication_recovery_retry_count=60,
  GLOBAL group_replication_ssl_mode='VERIFY_CA',
  GLOBAL group_replication_recovery_use_ssl='ON',
  GLOBAL group_replication_recovery_ssl_ca='/tls/ca.crt',
  GLOBAL group_replication_recovery_ssl_cert='/tls/tls.crt',
  GLOBAL group_replication_recovery_ssl_key='/tls/tls.key'
SET GLOBAL group_replication_enforce_update_everywhere_checks=OFF
SET GLOBAL group_replication_single_primary_mode=ON
SET GLOBAL group_replication_group_name='0b5f8f3c-9f5e-4d5e-8a53-0c8a3b7d9f10',
  GLOBAL group_replication_communication_stack='MYSQL',
  GLOBAL group_replication_local_address='shop-0:3306',
  GLOBAL group_replication_advertise_recovery_endpoints='shop-0:3306',
  GLOBAL group_replication_group_seeds='shop-0:3306,shop-1:3306,shop-2:3306',
  GLOBAL group_replication_member_expel_timeout=0,
  GLOBAL group_replication_unreachable_majority_timeout=10,
  GLOBAL group_replication_autorejoin_tries=0,
  GLOBAL group_replication_exit_state_action='OFFLINE_MODE',
  GLOBAL group_replication_flow_control_mode='DISABLED',
  GLOBAL group_replication_gtid_assignment_block_size=1,
  GLOBAL group_replication_message_cache_size=134217728,
  GLOBAL group_replication_clone_threshold=1,
  GLOBAL group_replication_recovery_reconnect_interval=1,
  GLOBAL group_replication_recovery_retry_count=60
SET GLOBAL group_replication_single_primary_mode=OFF
SET GLOBAL group_replication_enforce_update_everywhere_checks=ON
SET GLOBAL group_replication_bootstrap_group=ON
START GROUP_REPLICATION USER='porpoise_repl', PASSWORD='it\'s'
SELECT group_replication_set_as_primary('aaaaaaaa-0000-4000-8000-000000000001', 5)
SET GLOBAL group_replication_consistency='BEFORE_ON_PRIMARY_FAILOVER'
SET GLOBAL group_replication_consistency=DEFAULT
SELECT group_replication_switch_to_multi_primary_mode()
SELECT group_replication_switch_to_single_primary_mode(@@global.server_uuid)
SET GLOBAL auto_increment_increment=9
SET GLOBAL auto_increment_offset=2
SET GLOBAL read_only=IF(@@global.super_read_only, 1, 0)
INSERT IGNORE INTO porpoise.term SET id = 1, term = 1, member = 'shop-0.a', at = NOW(3)
UPDATE porpoise.term SET term = 6, member = 'shop-0.a', at = NOW(3) WHERE id = 1 AND term = 4 AND member = 'shop-1.b'
