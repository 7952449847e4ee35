/** Takes out of a statement what the server would decide by its own clock or randomness: pinned, refused by name, or a caveat. */
import type { Caveat } from '../../../core/run.js';
import type { Moment } from '../../lockstep/relay.js';
import { encodedString } from '../packets.js';
import { codeOf, replaceInCode, standardSql, withoutComments } from '../sql-text.js';
import { catalogPinning } from './catalog.js';
import { OWN_PREFIX } from './functions.js';
import type { Response, Result } from './results.js';
import { UNLIKE_PRODUCTION } from './settings.js';
import { atNameOf } from './values.js';

const SEED_RANGE = 2 ** 30;
/** In units of 100 ns, from the beginning of the Gregorian calendar to 1970. */
const UUID_EPOCH = '122192928000000000';
const UUID_TIME = `lpad(lower(hex(cast(unix_timestamp(now(6))*10000000 as unsigned)+${UUID_EPOCH})),15,0)`;
const UUID_DIGITS = `regexp_replace(concat(${UUID_TIME},sha2(rand(),0)),'^(...)(....)(.{8})(...)','$3-$2-1$1-8$4-')`;
/**
 * Of version 1, from the pinned clock and RAND(). It calls no stored function, so it may be the default of a column. LPAD takes the collation of
 * its first argument, and CHARSET() has that of UUID(): `utf8mb3`, and as ready to yield to another as a literal is.
 */
const UUID = `lpad(left(charset(0),0),36,${UUID_DIGITS})`;

const calls = (names: string): string =>
  String.raw`(?<![\w.@$]|\b(?:into|table|exists|references|key|index|function|procedure|call|index\s+\S+\s+on)\s+)(?:${names})\s*\(`;
const UUID_CALL = new RegExp(String.raw`${calls('uuid')}\s*\)`, 'gi');
const WAITING_CALL = new RegExp(calls('sleep|get_lock'), 'gi');
const REFUSED_CALL = new RegExp(calls('uuid_short|random_bytes|benchmark|source_pos_wait|master_pos_wait'), 'i');
/** The server parses such a string itself, so no call in it is rewritten. */
const MAKES_SQL = /\b(?:prepare\s+\S+\s+from|set\s+@\w+\s*:?=)[^;]*/gi;
const UNPINNED_CALL = new RegExp(calls('uuid|uuid_short|random_bytes|sleep|get_lock'), 'gi');
const REFUSED_STATEMENT =
  /(?:^|;)\s*(shutdown|restart|xa|install|uninstall|clone|change\s+replication|alter\s+instance|set\s+global\s+innodb_deadlock_detect)\b/i;
/** No account exists but root. */
const DEFINER = /\bdefiner\s*=\s*\S+\s*@\s*\S+/gi;
const ACCOUNT_STATEMENT =
  /(?<=(?:^|;)\s*)(?:(?:create|alter|drop|rename)\s+(?:user|role)|grant|revoke|set\s+(?:password|default\s+role|role(?!\s*:?=)))\b[^;]*/gi;
const REPLICATION_SETTING = /\bset\s+@@global\.gtid_purged\b[^;]*/gi;
/** The server could not turn its scheduler on. Each event gives a caveat. */
const SETS_SCHEDULER = /(?:\b(?:global|persist)\s+|@@(?:global|persist)\.)event_scheduler\s*:?=\s*[\w'"]+/gi;
const PRIVATE_NAME = `(?:${UNLIKE_PRODUCTION.join('|')})`;
const READS_PRIVATE_SETTING = new RegExp(
  String.raw`@@(?:\w+\.)?${PRIVATE_NAME}\b(?!\s*:?=)|\bshow\s+(?:\w+\s+)?variables\b[^;]*\b${PRIVATE_NAME}\b`,
  'i',
);
/** The relay reads these after a statement. In a stored program or before other statements, they would run in real time. */
const SETS_TIMEOUT =
  /(?<=(?:^|;|\b(?:begin|then|else))\s*set\s+)(?:session\s+|@@(?:session\.)?)?(?:(?:innodb_)?lock_wait_timeout|max_execution_time)\b/gi;
const ONLY_SETS = /^(?:\s*set\b[^;]*(?:;|$))+\s*$/i;
const TIME_HINT = /(?<=\/\*\+[^*]*)\bmax_execution_time\s*\(\s*(\d+)\s*\)/gi;
const READS_STATUS =
  /\bshow\s+(?:\w+\s+)?(?:(?<!table\s+)status|processlist|engine\s|open\s+tables|variables\s*;?\s*$)|\b(?:performance_schema|sys)\s*\.|\bmysql\s*\.\s*time_zone|information_schema\W+(?:innodb_|processlist)|\bis_used_lock\s*\(|\bexplain\s+analyze\b|@@(?:\w+\.)?(?:hostname|datadir|socket|server_uuid|tmpdir|pid_file)\b/i;
const NAME_LENGTH_MAX = 255;
const ENDS_EXPRESSION = /[(),;]|\b(?:from|where|union|order|limit)\b|$/gi;

const CAVEATS: readonly (readonly [RegExp, Caveat])[] = [
  [
    READS_STATUS,
    {
      id: 'mysql/server-status',
      text: 'A client read the status of the real MySQL server, which the seed does not decide, so the same seed may give another run. A saved case still replays.',
    },
  ],
  [
    new RegExp(ACCOUNT_STATEMENT.source, 'i'),
    {
      id: 'mysql/accounts',
      text: 'Statements about users, roles or privileges had no effect, because every client of mysql() is root. A missing privilege cannot be found.',
    },
  ],
  [
    /\bcreate\s+(?:definer\s*=\s*\S+\s+)?function\b(?![^;]*\b(?:(?<!\bnot\s+)deterministic|no\s+sql|reads\s+sql\s+data)\b)/i,
    {
      id: 'mysql/undeclared-function',
      text: 'A function was created without DETERMINISTIC, NO SQL or READS SQL DATA. mysql() has no binary log and accepts that. A server with one rejects it with error 1418, unless log_bin_trust_function_creators is on.',
    },
  ],
  [
    /\bcreate\s+(?:definer\s*=\S+\s+)?event\b/i,
    {
      id: 'mysql/events',
      text: 'A scheduled event was created, but mysql() runs none. Run its statement from a timer of a host, or with query().',
    },
  ],
];

const PRIVATE_SETTING: Caveat = {
  id: 'mysql/private-setting',
  text: 'A client read a variable that the private server has set for its own purposes, such as max_connections or log_bin. Production has another value.',
};

const UNPINNED_PREPARE: Caveat = {
  id: 'mysql/unpinned-prepare',
  text: 'A string for PREPARE has a function such as UUID() or SLEEP(), which uses the real clock or randomness there, so the same seed may give another run. Pass its value as a parameter.',
};

const INNER_TIMEOUT: Caveat = {
  id: 'mysql/inner-timeout',
  text: 'A timeout was set in a stored program, in a schema or in query(), and had no effect. Let the client set it in a statement of its own.',
};

export interface Rewritten {
  readonly sql: string;
  readonly caveats: readonly Caveat[];
  /** From the hint MAX_EXECUTION_TIME. */
  readonly limitMs: number | undefined;
  /** Gives columns the names that the original has, and takes the real server out of its catalog. */
  restore(response: Response, isText: boolean): Response;
}

export const settingClock = ({ wallMicros }: Moment): string => `set timestamp = ${(wallMicros / 1_000_000).toFixed(6)}`;

/** Runs before each command. */
export function pinning(moment: Moment, session: number): string {
  const { random } = moment;
  const seeds = `rand_seed1 = ${random % SEED_RANGE}, rand_seed2 = ${Math.floor((random / 2 ** 48) * SEED_RANGE)}`;
  return `${settingClock(moment)}, ${seeds}, pseudo_thread_id = ${session}`;
}

function refuseUnpinned(code: string): void {
  const call = REFUSED_CALL.exec(code)?.[0].replace(/\s*\($/, '()');
  if (call !== undefined)
    throw new Error(
      `${call.toUpperCase()} is not simulated, because no seed decides its result; use UUID(), RAND() or a value of the program`,
    );
  const statement = REFUSED_STATEMENT.exec(code)?.[1];
  if (statement !== undefined) throw new Error(`${statement.toUpperCase()} is not simulated; leave the statement out under test`);
}

function hasCallInString(sql: string, code: string): boolean {
  const callsIn = (text: string): number => text.match(UNPINNED_CALL)?.length ?? 0;
  return [...code.matchAll(MAKES_SQL)].some(
    ({ 0: part, index }) => callsIn(withoutComments(sql.slice(index, index + part.length))) > callsIn(part),
  );
}

function renamed(column: Buffer, nameOf: (rewritten: string) => string): Buffer {
  const fields = atNameOf(column);
  const before = column.subarray(0, column.length - fields.rest().length);
  const name = nameOf(fields.encodedString().toString('latin1'));
  return Buffer.concat([before, encodedString(Buffer.from(name, 'latin1')), fields.rest()]);
}

/** A column without an alias is named after its expression, but only after the beginning of a long one. */
function uncut(name: string, sql: string): string {
  const start = name.length < NAME_LENGTH_MAX ? -1 : sql.indexOf(name);
  if (start === -1) return name;
  let depth = 0;
  for (const { 0: token, index } of codeOf(sql).slice(start).matchAll(ENDS_EXPRESSION)) {
    if (token === '(') depth++;
    else if (depth === 0) return sql.slice(start, start + index).trimEnd();
    else if (token === ')') depth--;
  }
  return name;
}

/** Throws for what cannot be pinned. */
export function rewrite(original: string): Rewritten {
  const code = codeOf(original);
  refuseUnpinned(code);

  const hasInnerTimeout = code.search(SETS_TIMEOUT) !== -1 && !ONLY_SETS.test(code);
  // The status may be read under quoted names.
  const words = /_schema|sys`/i.test(original) ? standardSql(original).replaceAll('"', '') : code;
  let spelling = 'uuid()';
  let limitMs: number | undefined;
  const withoutHint = original.replace(TIME_HINT, (hint: string, ms: string, at: number) => {
    if (code[at] !== ' ') return hint;
    limitMs = Number(ms);
    return 'max_execution_time(0)';
  });
  const edits: readonly (readonly [RegExp, (found: string) => string])[] = [
    [UUID_CALL, (call) => ((spelling = call), UUID)],
    [WAITING_CALL, (call) => OWN_PREFIX + call],
    [DEFINER, () => ''],
    [ACCOUNT_STATEMENT, () => 'do 0'],
    [REPLICATION_SETTING, () => 'do 0'],
    [SETS_SCHEDULER, () => '@kelpie_dst_ignored = 0'],
    ...(hasInnerTimeout ? [[SETS_TIMEOUT, () => '@kelpie_dst_ignored'] as const] : []),
  ];
  const sql = edits.reduce(
    (rest, [pattern, edit]) => (code.search(pattern) === -1 ? rest : replaceInCode(rest, pattern, edit)),
    withoutHint,
  );

  const nameOf = (name: string): string => uncut(name, sql).replaceAll(UUID, spelling).replaceAll(OWN_PREFIX, '').slice(0, NAME_LENGTH_MAX);
  const named = (one: Result): Result =>
    one.kind === 'table' && sql !== original ? { ...one, columns: one.columns.map((column) => renamed(column, nameOf)) } : one;
  const pinCatalog = catalogPinning(original, code);
  return {
    sql,
    limitMs,
    caveats: [
      ...CAVEATS.flatMap(([pattern, caveat]) => (pattern.test(words) ? [caveat] : [])),
      ...(READS_PRIVATE_SETTING.test(/^\s*show\b/i.test(code) ? original : code) ? [PRIVATE_SETTING] : []),
      ...(hasInnerTimeout ? [INNER_TIMEOUT] : []),
      ...(hasCallInString(original, code) ? [UNPINNED_PREPARE] : []),
    ],
    restore(real, isText) {
      const response = { ...real, results: real.results.map(named) };
      return pinCatalog?.(response, isText) ?? response;
    },
  };
}
