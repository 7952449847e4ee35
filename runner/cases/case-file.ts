/** Reads and writes case files: a failing case, the result of its run, and the command that runs it again. */
import { z } from 'zod';
import { maskedData } from '../../reports/credentials.js';
import { printable } from '../../reports/text.js';
import { PROFILES, type Run, USES, VERDICTS } from '../../src/core/run.js';
import { FAULT_EFFECTS } from '../../src/core/fault-effects.js';
import { withoutReferences } from '../../src/core/secrets/references.js';
import { canonical, HASH_VERSION, type TraceEvent } from '../../src/core/trace.js';
import { parseJson } from '../../src/text/text-file.js';
import { UsageError } from '../../src/core/usage-error.js';
import { useSavedAnswers } from '../../src/servers/lockstep/saved-answers.js';
import { writeResult } from '../files/write-whole.js';
import { CALL_PLAN } from './call-plan-schema.js';
import type { CaseFile } from './case.js';
import { currentOrigin } from '../files/current-origin.js';
import { ORIGIN_SCHEMA, SEED_SCHEMA } from './stored-fields.js';
import { exact } from '../../src/core/secrets/exact-text.js';
import { ROLLOUT_KINDS } from '../../src/core/rollout.js';
import { ROUNDS_MAX } from '../../src/core/rounds.js';
import { upgradedCaseFile } from '../stored/case.js';
import { caseTextAt } from './case-in-page.js';

const FORMAT = 'kelpie-dst-case';
const VERSION = 1;

const MICROS = z.int().min(0);
const COUNT = z.int().min(0);

/** The scheduler has a list of this length. Seeds draw up to 5. */
const PCT_DEPTH_MAX = 1_000;

const STRATEGY = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('fifo') }),
  z.strictObject({ kind: z.literal('random') }),
  z.strictObject({ kind: z.literal('pct'), depth: z.int().min(1).max(PCT_DEPTH_MAX), horizon: z.int().min(1) }),
  z.strictObject({ kind: z.literal('pos') }),
  z.strictObject({ kind: z.literal('replay'), decisions: z.array(COUNT) }),
]);

const OPERATION = z.object({ client: COUNT, atMicros: MICROS, kind: z.string() }).catchall(z.json());

const EFFECTS_BY_HOST = z.record(z.string(), z.array(z.enum(FAULT_EFFECTS)));

const ROLLOUT = z.strictObject({
  kind: z.enum(ROLLOUT_KINDS),
  waves: z.array(z.array(z.string())),
  kept: z.array(z.string()),
  atMicros: MICROS,
  gapMicros: MICROS,
  awaitsCall: z.literal(true).optional(),
  isRepeated: z.literal(true).optional(),
});

export const CASE_SCHEMA = z.strictObject({
  version: z.literal(1),
  hashVersion: z.literal(HASH_VERSION).optional(),
  seed: SEED_SCHEMA,
  scenario: z.string(),
  profile: z.enum(PROFILES),
  bug: z.string().optional(),
  tlc: z.literal(true).optional(),
  strategy: STRATEGY,
  quantumMicros: z.int().min(1),
  clockReadMicros: MICROS.optional(),
  pausesInCallbacks: z.literal(true).optional(),
  fastMachines: z.literal(true).optional(),
  timeOfDayMicros: MICROS.optional(),
  lateMicros: MICROS.optional(),
  randomLabel: z.string().optional(),
  quietMicros: MICROS.optional(),
  rollout: ROLLOUT.optional(),
  faults: z.array(
    z.strictObject({
      id: z.string(),
      label: z.string(),
      params: z.object({ startMicros: MICROS, durationMicros: MICROS }).catchall(z.json()),
      dormant: z
        .strictObject({
          uses: z.array(z.enum(USES)),
          stops: z.boolean(),
          named: z.boolean().optional(),
          unmarked: z.boolean().optional(),
          host: z.strictObject({ nth: z.int().min(1), clients: z.array(z.string()) }).optional(),
        })
        .optional(),
      before: z.strictObject({ host: z.string(), step: z.string(), occurrence: z.int().min(1) }).optional(),
      stepWeight: COUNT.optional(),
      untilNext: z.literal(true).optional(),
      once: z.literal(true).optional(),
    }),
  ),
  disabled: z.array(z.string()).optional(),
  effectLimits: z.strictObject({ only: EFFECTS_BY_HOST, without: EFFECTS_BY_HOST }).optional(),
  network: z
    .strictObject({
      latencyMicrosMin: MICROS,
      latencyMicrosMax: MICROS,
      jitterMicros: MICROS,
      tailOneIn: COUNT,
      tailMicros: MICROS,
      bytesPerSecond: COUNT,
      loopbackMicros: MICROS.min(1).optional(),
      connectionsMax: COUNT.optional(),
      lossPerMille: COUNT.max(1_000).optional(),
      tcpTimeoutMicros: MICROS.optional(),
    })
    .refine(({ latencyMicrosMin, latencyMicrosMax }) => latencyMicrosMin <= latencyMicrosMax, {
      path: ['latencyMicrosMin'],
      error: 'must not be larger than latencyMicrosMax',
    }),
  workload: z.object({ nodes: COUNT, clients: COUNT, operations: z.array(OPERATION) }).catchall(z.json()),
  calls: z.record(z.string(), CALL_PLAN).optional(),
  knobs: z.record(z.string(), z.number()),
  choices: z.record(z.string(), z.int().min(1)).optional(),
  chaosMicros: z.int().min(1),
  rounds: z.int().min(1).max(ROUNDS_MAX).optional(),
  limits: z.strictObject({
    events: z.int().min(1),
    simMicros: z.int().min(1),
    queueLength: z.int().min(1),
    candidates: z.int().min(1).optional(),
  }),
  past: z.array(z.string()).optional(),
});

const CASE_FILE = z.strictObject({
  format: z.literal(FORMAT),
  version: z.literal(VERSION),
  origin: ORIGIN_SCHEMA.optional(),
  case: CASE_SCHEMA,
  expected: z.strictObject({
    verdict: z.enum(VERDICTS),
    invariant: z.string().nullable(),
    identity: z.string().optional(),
    signature: z.string(),
    traceHash: z.union([z.literal(''), z.string().regex(/^[0-9a-f]{16}$/)]),
  }),
  reproduce: z.string(),
  module: z.string().optional(),
  moduleInProject: z.string().optional(),
  log: z.array(z.string()).optional(),
  files: z.record(z.string(), z.string()).optional(),
  serverAnswers: z.record(z.string(), z.string()).optional(),
  finding: z.strictObject({ level: z.enum(['error', 'warning']), title: z.string(), how: z.string(), remedy: z.string() }).optional(),
});

/** Keeps the file small. A run that differs only after these lines is found by its trace hash. */
const LOG_LINES_MAX = 5_000;

/** Only recorded statements have the field `decoded`, so it is no part of the log. */
const hashedPartOf = (body: TraceEvent['body']): object => (body.type === 'handle' ? { ...body, decoded: undefined } : body);

/** Each event but packets as a line, in order, so that a replay can show the first difference. */
export const logOf = (trace: readonly TraceEvent[]): readonly string[] =>
  trace
    .filter(({ body }) => body.type !== 'send' && body.type !== 'deliver')
    .slice(0, LOG_LINES_MAX)
    .map(({ at, node, incarnation, body }) => `${at} ${node} ${incarnation} ${canonical(hashedPartOf(body))}`);

/** What a case file keeps of a recorded run. */
export const recordedPartsOf = (
  { files, serverAnswers }: Run,
  log: readonly string[],
): Pick<CaseFile, 'log' | 'files' | 'serverAnswers'> => ({
  log,
  files,
  serverAnswers,
});

type Saved = Omit<CaseFile, 'format' | 'version' | 'origin'>;

/** Writes the file whole or not at all. Throws UsageError when it cannot be written. */
export const writeCaseFile = (path: string, saved: Saved): Promise<void> => writeResult(path, 'case', caseFileText(saved));

export function caseFileText(saved: Saved): string {
  const { reproduce, files, serverAnswers } = saved;
  const file: CaseFile = {
    format: FORMAT,
    version: VERSION,
    ...maskedData(saved),
    origin: currentOrigin(),
    reproduce,
    files,
    serverAnswers,
  };
  return `${JSON.stringify(file, undefined, 2)}\n`;
}

/** Reads a case file, or the one in a page. Later runs can use its answers of real servers. Throws UsageError, which names the field, when the file is missing or invalid. */
export async function readCaseFile(path: string): Promise<CaseFile> {
  const wrong = (why: string): UsageError =>
    new UsageError(`'${path}' ${printable(why)}; 'kelpie-dst storm --out DIR' writes case files to DIR/failures`);
  let text: string;
  try {
    text = await caseTextAt(path);
  } catch (error) {
    throw wrong(`cannot be read: ${(error as Error).message}`);
  }
  let data: unknown;
  try {
    data = parseJson(text);
  } catch (error) {
    throw wrong(`is not JSON: ${(error as Error).message}`);
  }
  const { format, version } = z.object({ format: z.unknown(), version: z.unknown() }).partial().catch({}).parse(data);
  if (format !== FORMAT) throw wrong(`is not a case file: its format is ${JSON.stringify(format) ?? 'missing'}, not "${FORMAT}"`);
  if (version !== VERSION) throw wrong(`has version ${JSON.stringify(version) ?? 'missing'}, and this kelpie-dst reads version ${VERSION}`);
  const parsed = CASE_FILE.safeParse(upgradedCaseFile(data));
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw wrong(`is not a valid case file: ${issue?.path.join('.') || 'the document'}: ${issue?.message ?? 'unknown error'}`);
  }
  // The schema accepts what the type describes. They differ in `undefined`, which JSON does not have.
  const file = parsed.data as CaseFile;
  for (const named of [file.reproduce, ...Object.keys(file.files ?? {})]) exact(named);
  if (file.serverAnswers !== undefined) useSavedAnswers(file.serverAnswers);
  return { ...file, case: withoutReferences(file.case, `'${path}'`) };
}
