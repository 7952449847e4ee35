/**
 * Verdicts on the mutants that survived a storm, written after reading their code. `docs/reports/mutants.md` has the key of each mutant. A
 * key changes when the mutated line changes.
 */

/**
 * - `equivalent`: the mutant behaves like the original.
 * - `telemetry`: only speed, counters or messages change.
 * - `unit-tests`: tests beside the file find it.
 * - `hole`: it violates an invariant, and neither storms nor tests find it.
 */
export type Kind = 'equivalent' | 'telemetry' | 'unit-tests' | 'hole';

export interface MutantVerdict {
  readonly key: string;
  readonly kind: Kind;
  /** Why it is equivalent, which tests find it, or what it violates. */
  readonly why: string;
}

export const verdicts: readonly MutantVerdict[] = [
  {
    key: '2b8c68fd',
    kind: 'equivalent',
    why: 'the chunks of an outcome are cleared before they are written, and no request has any at that time',
  },
  { key: 'd62ccdb8', kind: 'telemetry', why: 'the reason of a rollback in the event log' },
  { key: 'f37ae70d', kind: 'telemetry', why: 'the text of an error' },
  {
    key: '1c391f7d',
    kind: 'unit-tests',
    why: 'kv.test.ts or commit.test.ts',
  },
  {
    key: 'e6721fad',
    kind: 'unit-tests',
    why: 'dispatcher.test.ts; callers only do not learn that their call has certainly failed',
  },
  {
    key: '5bd2c1f8',
    kind: 'unit-tests',
    why: 'lease-judge.test.ts; storms rarely answer after the end of a lease before its timer fires',
  },
  { key: 'ce85ea76', kind: 'unit-tests', why: 'corrupted.test.ts; no workload handles a failed read' },
  { key: '3e25fcd8', kind: 'telemetry', why: 'the number of abandoned calls in the event node.leave' },
  { key: '05c2faa4', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: '182d7abc', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: 'ed86fff7', kind: 'unit-tests', why: 'wal.test.ts; storms rarely end an operation while earlier ones are replayed' },
  {
    key: '06bf3425',
    kind: 'unit-tests',
    why: 'wal.test.ts; the log rejects every operation',
  },
  { key: 'ae6f64d6', kind: 'unit-tests', why: 'wal.test.ts; the log rejects every key' },
  { key: '21129f9c', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: '203be0da', kind: 'telemetry', why: 'the reason of a rollback in the event log' },
  { key: 'f730ccd6', kind: 'telemetry', why: 'every call between actors is looked up first and its result stored, which only costs time' },
  { key: '21423969', kind: 'telemetry', why: 'the placement is compared by its decoded claim instead of by its bytes' },
  { key: '7236dda0', kind: 'equivalent', why: 'the database rejects a transaction of that size with the same error' },
  { key: 'aa128218', kind: 'telemetry', why: 'the placement is compared by its decoded claim instead of by its bytes' },
  { key: '8c3cc59e', kind: 'telemetry', why: 'the name of a record in error messages' },
  { key: 'bcd80a4e', kind: 'telemetry', why: 'the text of an error' },
  { key: 'e5173b73', kind: 'equivalent', why: 'beyond their ends, both have undefined, which is equal' },
  { key: 'ab16544c', kind: 'telemetry', why: 'a commit that certainly failed is looked up first, which only costs time' },
  { key: 'acc252cd', kind: 'equivalent', why: 'the default name of the folder' },
  { key: 'ea761f59', kind: 'equivalent', why: 'the database rejects a transaction of that size with the same error' },
  { key: 'c1b269c8', kind: 'unit-tests', why: 'dispatcher.test.ts' },
  { key: '93e6b896', kind: 'unit-tests', why: 'dispatcher.test.ts' },
  {
    key: '2b02911d',
    kind: 'unit-tests',
    why: 'wal.test.ts; no storm runs long enough for a memory leak to matter',
  },
  { key: '73a03764', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: '4be57781', kind: 'unit-tests', why: 'commit.test.ts' },
  { key: '0abdd4cd', kind: 'unit-tests', why: 'commit.test.ts' },
  { key: '52ba2607', kind: 'unit-tests', why: 'node.test.ts' },
  { key: '35572549', kind: 'unit-tests', why: 'commit.test.ts' },
  { key: '89bc1e1e', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: '414bff11', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: 'ba5ca9b9', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: 'f6c5a6d7', kind: 'unit-tests', why: 'node.test.ts' },
  { key: 'ee499e42', kind: 'unit-tests', why: 'limits.test.ts' },
  { key: 'f5d3ddb7', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: '2602dbf8', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: 'cd4511a9', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: '7bffa157', kind: 'unit-tests', why: 'execution.test.ts' },
  { key: '5dcf639e', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: 'c606d685', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: 'cc34991c', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: '828734ae', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: 'b4eacc67', kind: 'unit-tests', why: 'wal.test.ts' },
  { key: 'da6f2aa6', kind: 'unit-tests', why: 'commit.test.ts' },
  { key: '8412d300', kind: 'unit-tests', why: 'commit.test.ts' },
  { key: 'e761eac2', kind: 'unit-tests', why: 'execution.test.ts; callers only do not learn that their call has certainly failed' },
  { key: '3547f6f6', kind: 'unit-tests', why: 'wal.test.ts; no storm fills its log with one answer' },
  { key: '68acdba7', kind: 'unit-tests', why: 'wal.test.ts; no storm fills its log with one answer' },
  { key: 'a6d78a02', kind: 'unit-tests', why: 'wal.test.ts; no storm fills its log with one answer' },
  { key: 'dc95f4d6', kind: 'unit-tests', why: 'wal.test.ts; few runs of a storm reach it' },
  {
    key: 'b6ec2523',
    kind: 'unit-tests',
    why: 'wal.test.ts',
  },
  { key: 'a3662ae7', kind: 'telemetry', why: 'a clean-up begins a new segment even if the log is not full, which only costs time' },
  { key: '142e3a90', kind: 'telemetry', why: 'the text of an error' },
  { key: '7d79082b', kind: 'telemetry', why: 'the text of an error' },
  { key: '15b91540', kind: 'telemetry', why: 'the text of an error' },
  { key: 'a1c4d315', kind: 'telemetry', why: 'the text of an error' },
  { key: 'fab40be7', kind: 'telemetry', why: 'the cause of an error, whose message has the same text' },
  { key: '9083b90a', kind: 'telemetry', why: 'the name of a gauge' },
  { key: 'aa014f8b', kind: 'telemetry', why: 'a field of an event' },
  { key: 'a49fcdb2', kind: 'equivalent', why: 'negative numbers are unique too, and a request id may have a hyphen' },
  { key: '5b9b8e0f', kind: 'telemetry', why: 'a limit of time moves by one microsecond' },
  { key: '08b3d1d7', kind: 'telemetry', why: 'a limit of time moves by one microsecond' },
  { key: '3f9617e5', kind: 'telemetry', why: 'a limit of time moves by one microsecond' },
  { key: 'f0e2ae33', kind: 'equivalent', why: 'it waits for one more microtask' },
  { key: '26d78268', kind: 'telemetry', why: 'the owner reads the registry before it moves its actor, which costs time' },
  { key: 'f2f28b98', kind: 'equivalent', why: 'only pending entries are copied, so the copy equals the entry that it replaces' },
  {
    key: '19a5ac24',
    kind: 'hole',
    why: 'an activation that ends between the return of the code and its conclusion, within one event, would still try to commit',
  },
  { key: 'd39087d0', kind: 'telemetry', why: 'the text of an error' },
  { key: '01e4fe59', kind: 'telemetry', why: 'the text of an error' },
  { key: 'e3daa450', kind: 'telemetry', why: 'the text of an error' },
  { key: '3a35b14d', kind: 'telemetry', why: 'the text of an error' },
  { key: '3c135460', kind: 'telemetry', why: 'the placement is decoded and compared by its claim instead of by its bytes' },
  { key: '1335d663', kind: 'telemetry', why: 'it also reads the outcomes of an epoch that never existed' },
  { key: 'fbb338cb', kind: 'telemetry', why: 'a counter or a gauge' },
  { key: '3f7ab1a7', kind: 'telemetry', why: 'a counter or a gauge' },
  { key: '9f73d94b', kind: 'telemetry', why: 'a counter or a gauge' },
  { key: 'be1f84b3', kind: 'telemetry', why: 'a field of an event' },
  { key: 'e3af1626', kind: 'telemetry', why: 'a field of an event' },
  { key: 'd1256999', kind: 'telemetry', why: 'each write also clears chunks that do not exist' },
  { key: 'bc52efd9', kind: 'telemetry', why: 'the time of expiry in a lease is for people; no code reads it' },
  { key: '89519892', kind: 'equivalent', why: 'it is a buggify point; without it, simulated runs only miss that path' },
  { key: '4775c492', kind: 'equivalent', why: 'the source does not read this field of the answer' },
  { key: '5d6f7070', kind: 'equivalent', why: 'it only skips places that the check of the whole header rejects too' },
  { key: '10711879', kind: 'telemetry', why: 'each call of an actor looks for a stored outcome first' },
  { key: '74705825', kind: 'equivalent', why: 'it changes only what happens at a buggify point, which production never takes' },
  { key: '99e995e6', kind: 'equivalent', why: 'no log reaches batch 2^53 - 1' },
  { key: '1c2e0472', kind: 'telemetry', why: 'a clean-up begins a new segment without need' },
  { key: '15c53534', kind: 'telemetry', why: 'a clean-up begins a new segment without need' },
];
