/**
 * Selects the MySQL options that affect what SQL statements create. A bootstrap Job must use the cluster's
 * values. Pure.
 */
import type { MyCnfOptions } from "../../../api/plan/effectiveOptions";

/** Memory, I/O and replication options are omitted, because they apply only to instances. */
const SCHEMA_AFFECTING_OPTION = new RegExp(
  `^(${[
    "lower_case_table_names",
    "innodb_(page_size|data_file_path|file_per_table|default_row_format|strict_mode|ft_(min|max)_token_size|ft_enable_stopword)",
    "(character_set|collation)_server",
    "default_(time_zone|collation_for_utf8mb4|table_encryption|week_format)",
    "sql_(mode|require_primary_key|generate_invisible_primary_key)",
    "explicit_defaults_for_timestamp",
    "restrict_fk_on_non_standard_key",
    "(ft_min|ft_max)_word_len|ngram_token_size",
    "auto_increment_(increment|offset)",
    // Determines whether a database name in a grant is a pattern.
    "partial_revokes",
  ].join("|")})$`,
);

export const selectSchemaAffectingOptions = (options: MyCnfOptions): MyCnfOptions =>
  Object.fromEntries(Object.entries(options).filter(([name]) => SCHEMA_AFFECTING_OPTION.test(name)));
