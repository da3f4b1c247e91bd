# Converts a MySQL or MariaDB dump so that it loads into a cluster (docs/dumps.md). Works with any sed:
#
#   LC_ALL=C sed -Ef examples/import.sed shop.sql
#
# `kubectl porpoise import` makes the same conversions without this script, and understands any layout. This script
# matches lines. It skips those that start a statement that writes rows, or that start a row.

/^(INSERT|REPLACE) /b
/^[[:blank:]]*(VALUES *)?[(,]/{
/^[ (]*PARTITION /!b
}

# Remove text added by a shell, and a command for the MariaDB client.
/^(mysqldump|mariadb-dump): /d
/^\/\*M?!999999\\-/d

# Remove accounts and system tables, which would overwrite those of the cluster.
/^(CREATE DATABASE|USE) [^`]*`(mysql|sys|porpoise)`/{
:system
$d
N
s/^.*\n//
/^(CREATE DATABASE|USE) /!b system
/^(CREATE DATABASE|USE) [^`]*`(mysql|sys|porpoise)`/b system
}

# Remove server-wide settings: the rows must be replicated, and the cluster assigns its own GTIDs.
/^SET (@MYSQLDUMP_TEMP_LOG_BIN|@@SESSION\.SQL_LOG_BIN) *=/d
/^(\/\*![0-9]+ )?SET (GLOBAL |@@GLOBAL\.)(GTID_PURGED|gtid_slave_pos|INNODB_STATS_AUTO_RECALC) *=/{
:global
/;/d
N
b global
}
/^CHANGE (MASTER|REPLICATION SOURCE) TO /d

# Views, triggers, routines and events belong to the account that loads them.
s/^((\/\*!50013 |(\/\*!50[0-9]+ )?CREATE[^`'"]* )DEFINER *= *)`([^`]|``)*`(@`([^`]|``)*`)?/\1CURRENT_USER/

# Remove SQL modes of MySQL 5.7 and MariaDB. NO_ENGINE_SUBSTITUTION is removed because a routine may create tables
# with a disabled engine.
/^[^'"`]*[Ss][Qq][Ll]_[Mm][Oo][Dd][Ee] *= *['"]/{
s/,?(NO_(AUTO_CREATE_USER|ENGINE_SUBSTITUTION|(FIELD|KEY|TABLE)_OPTIONS)|MYSQL(323|40)|DB2|MAXDB|MSSQL|ORACLE|POSTGRESQL|EMPTY_STRING_IS_NULL|IGNORE_BAD_TABLE_OPTIONS|SIMULTANEOUS_ASSIGNMENT|TIME_ROUND_FRACTIONAL)//g
s/(['"]),/\1/
}

# mydumper's files would load in the server's SQL mode, which rejects zero dates and is recorded in stored programs.
/^\/\*!40101 SET NAMES binary\*\/;/a\
SET SQL_MODE='NO_AUTO_VALUE_ON_ZERO';
/^SET @PREV_CHARACTER_SET_CLIENT=/i\
SET SQL_MODE=DEFAULT;

# Convert all tables to InnoDB.
/^( ?\)|[ (]*PARTITION |\/\*!50100 PARTITION )/{
s/ENGINE *= *(MyISAM|MRG_MyISAM|MEMORY|Aria|ARCHIVE|CSV|BLACKHOLE|FEDERATED)/ENGINE=InnoDB/
s/^(([^']|'[^']*')*) ROW_FORMAT *= *(FIXED|Fixed|PAGE|Page)/\1/
s/^(([^']|'[^']*')*) PAGE_CHECKSUM *= *[01]/\1/
s/^(([^']|'[^']*')*) TRANSACTIONAL *= *[01]/\1/
}

# The cluster's spec decides whether tables are encrypted.
s/ \/\*!80016 (DEFAULT )?ENCRYPTION='[YN]' \*\///
s/^(\) .*) ENCRYPTION='[YN]'/\1/

# Collations that only MariaDB has.
s/utf8mb4_uca1400_[a-z0-9_]*(a[is]_c[is])/utf8mb4_0900_\1/g
s/utf8mb4_0900_ai_cs/utf8mb4_0900_as_cs/g
s/utf8mb3_uca1400_[a-z0-9_]*/utf8mb3_unicode_ci/g
s/([a-z0-9]_)nopad_(ci|bin)/\1\2/g

# MySQL requires parentheses around a default expression.
/^  `/{
/` (timestamp|datetime)[ (].*DEFAULT current_timestamp\(/!s/ DEFAULT ([a-z_0-9]+\([^']*\))( COMMENT .*|,?)$/ DEFAULT (\1)\2/
}

# MariaDB dumps include values for generated columns, which MySQL rejects. Create ordinary columns and convert them
# after loading.
/^-- MariaDB dump /{
h
b
}
/^CREATE TABLE /{
x
/^-- MariaDB/{
G
s/^.*CREATE (TABLE .*) \(.*$/-- MariaDB\
ALTER \1 ALGORITHM=DEFAULT/
}
x
}
/^  `.* GENERATED ALWAYS AS /{
x
/^-- MariaDB/{
G
x
s/ GENERATED ALWAYS AS .*[^,]//
x
}
x
}
/^(UNLOCK TABLES;|DROP TABLE )/{
x
/\n  `/{
s/^-- MariaDB\n//
s/,?\n  `/, MODIFY `/g
s/\) (VIRTUAL|PERSISTENT)/) STORED/g
s/,?$/;/
p
s/^.*$/-- MariaDB/
}
x
}
