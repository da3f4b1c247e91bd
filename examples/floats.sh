#!/bin/sh
# mysqldump rounds FLOAT columns to six digits. This script dumps the affected tables with full precision. Load its
# output last, because it re-creates those tables. See docs/dumps.md.
#
#   sh examples/floats.sh DATABASE [OPTIONS OF mysql AND mysqldump] >> shop.sql
{
  database=$1
  shift
  # Casting a FLOAT to DOUBLE prints it exactly. CHAR(96) is the backtick.
  tables='SET SESSION group_concat_max_len = 1000000;
    SELECT c.table_name, CONCAT("FALSE UNION ALL SELECT ", GROUP_CONCAT(CHAR(96), REPLACE(c.column_name, CHAR(96), REPEAT(CHAR(96), 2)),
      CHAR(96), IF(c.data_type = "float", "+0e0", "") ORDER BY c.ordinal_position), " FROM ", CHAR(96), c.table_name, CHAR(96))
    FROM information_schema.columns c JOIN information_schema.tables t USING (table_schema, table_name)
    WHERE c.table_schema = DATABASE() AND t.table_type = "BASE TABLE"
    GROUP BY c.table_name HAVING SUM(c.data_type = "float") > 0'
  mysql "$@" --default-character-set=utf8mb4 --batch --raw --skip-column-names --execute="$tables" "$database" |
    while IFS="$(printf '\t')" read -r table rows; do
      mysqldump "$@" --single-transaction --no-tablespaces --loose-set-gtid-purged=OFF --loose-skip-masking-policies \
        --where="$rows" "$database" "$table" || exit
    done
  exit
}
