/** The variables of the private server that are not left to its build. */

const YEAR_SECONDS = 31_536_000;
/** MySQL's default, and those of the relay. */
const CONNECTIONS_MAX = 151 + 4;

type Settings = Readonly<Record<string, string | number>>;

/** A build may have other defaults than the manual, as those of conda-forge do. */
export const DOCUMENTED: Settings = { character_set_server: 'utf8mb4', collation_server: 'utf8mb4_0900_ai_ci' };

/** Nothing of it has to survive a crash. */
export const STORAGE: Settings = {
  innodb_flush_method: 'nosync',
  innodb_doublewrite: 'off',
  innodb_redo_log_capacity: '16M',
  innodb_use_native_aio: 'off',
};

const PRIVATE: Settings = { skip_networking: 'on', secure_file_priv: 'NULL', tls_version: '' };

const QUICK: Settings = {
  innodb_flush_log_at_trx_commit: 0,
  innodb_log_writer_threads: 'off',
  innodb_buffer_pool_load_at_startup: 'off',
  performance_schema_digests_size: 0,
  performance_schema_error_size: 0,
  performance_schema_events_statements_history_long_size: 0,
};

/** The server's own clock and background work decide nothing. */
const PINNED: Settings = {
  event_scheduler: 'disabled',
  innodb_stats_auto_recalc: 'off',
  innodb_stats_persistent_sample_pages: 1_000_000,
  information_schema_stats_expiry: 0,
  innodb_adaptive_hash_index: 'off',
  connect_timeout: YEAR_SECONDS,
  net_read_timeout: YEAR_SECONDS,
  net_write_timeout: YEAR_SECONDS,
  max_connections: CONNECTIONS_MAX,
};

export const RUNNING: Settings = { ...PRIVATE, ...QUICK, ...PINNED };

/** Options that are no variables. */
export const FLAGS = ['--loose-mysqlx=off', '--skip-log-bin', '--sysdate-is-now', '--performance-schema-instrument=memory/%=off'];

/** The variables in which a client could see a difference from production. */
export const UNLIKE_PRODUCTION: readonly string[] = [
  ...Object.keys({ ...STORAGE, ...RUNNING }),
  'log_bin',
  'log_replica_updates',
  'log_slave_updates',
];

export const optionsOf = (settings: Settings): readonly string[] => Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
