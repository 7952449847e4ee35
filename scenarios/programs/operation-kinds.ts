/** How the framework checks, shrinks and prints the operations of generated actors. */
import { z } from 'zod';
import { HOOKS, type Program, type Step } from '../../invariants/programs/program.js';
import type { Operation } from '../../src/core/run.js';
import type { OperationKind } from '../../src/core/scenario.js';
import { STATE_BYTES_MAX } from '../../src/kelpie/settings/limits.js';
import { operationCode } from './code.js';
import { PROGRAM_KINDS, type ProgramOperation } from './operations.js';

/** Made on demand, since most commands read no case. */
function operationSchema(): z.ZodType {
  const flag = z.literal(true).optional();
  const micros = z.int().min(0);
  const actor = z.string().regex(/^(?:plain|checked|bare):[\w.-]{1,256}$/);
  const node = z.string().regex(/^n\d+$/);
  const long = z.strictObject({ $long: z.int().min(0).max(STATE_BYTES_MAX), of: z.string().min(1) });
  const special = z.strictObject({ $js: z.enum(['undefined', 'toJSON', 'map', 'nan']) });
  const plain = z.json().refine((json) => !/^\{"\$(?:long|js)"/.test(JSON.stringify(json)), 'describes no value');
  const value = z.union([long, special, plain]);
  const steps: z.ZodType = z.array(z.lazy(() => step));
  const list = { limit: z.int().optional(), reverse: flag };
  const operation = z.enum(['run', 'echo', 'missing']);
  const call = { actor, operation, steps, argument: value, typed: flag, deadlineMicros: micros.optional(), scribbles: flag };
  const action = (name: string | readonly string[], fields: z.ZodRawShape = {}): z.ZodObject =>
    z.strictObject({
      do: z.literal([name].flat()),
      catches: flag,
      scribbles: flag,
      awaits: z.enum(['at-end', 'never']).optional(),
      ...fields,
    });
  const step = z.discriminatedUnion('do', [
    action(['state.read', 'state.delete', 'kv.clear', 'reminders.list', 'hang', 'scribble', 'ambient']),
    action('state.append', { value, how: z.enum(['in-place', 'replace', 'reference']) }),
    action('state.assign', { value, field: z.enum(['count', 'note', 'extra']) }),
    action(['kv.get', 'kv.has', 'kv.delete'], { key: value }),
    action('kv.set', { key: value, value }),
    action('kv.list', { prefix: z.string(), ...list }),
    action('kv.range', { begin: z.string(), end: z.string(), ...list }),
    action('reminders.set', { name: z.string(), afterMicros: z.int(), everyMicros: z.int().optional(), steps, value }),
    action('reminders.cancel', { name: z.string() }),
    action('call', call),
    action('sleep', { micros, heedsSignal: flag }),
    action('throw', { what: z.string() }),
    action('return', { value }),
    action('old-context', { use: z.enum(['state', 'kv', 'reminders', 'call']) }),
    action('flood', { of: z.enum(['kv', 'reminders']) }),
  ]);
  const kind = (name: ProgramOperation['kind'], fields: z.ZodRawShape): z.ZodObject =>
    z.strictObject({ kind: z.literal(name), op: z.string(), client: z.int(), atMicros: micros, ...fields });
  return z.discriminatedUnion('kind', [
    kind('call', { ...call, requestId: z.string().optional(), from: node.optional() }),
    kind('hook', { actor, hook: z.enum(HOOKS), steps }),
    kind('deploy', { version: z.int().min(0).max(100) }),
    kind('relocate', { actor, to: node }),
  ]);
}

let schema: z.ZodType | undefined;

function check(operation: unknown): string | undefined {
  schema ??= operationSchema();
  const [issue] = schema.safeParse(operation).error?.issues ?? [];
  return issue === undefined ? undefined : `is wrong${issue.path.length === 0 ? '' : ` at ${issue.path.join('.')}`}: ${issue.message}`;
}

/** Fields that may be left out. Those of time stay, since a call without a deadline takes longer. */
const OPTIONAL = ['awaits', 'catches', 'scribbles', 'typed', 'heedsSignal', 'limit', 'reverse', 'everyMicros', 'requestId', 'from'];

function* simplerProgram(steps: Program): Iterable<Program> {
  if (steps.length > 1) yield [];
  for (const index of steps.keys()) yield steps.toSpliced(index, 1);
  for (const [index, step] of steps.entries()) {
    // The steps of a call or a reminder may fail without it.
    if ('steps' in step && step.steps.length > 0) yield steps.toSpliced(index, 1, ...step.steps);
    for (const simpler of simplerPart(step)) yield steps.with(index, simpler);
  }
}

function* simplerPart<Part extends Step | ProgramOperation>(part: Part): Iterable<Part> {
  if ('steps' in part) for (const steps of simplerProgram(part.steps)) yield { ...part, steps };
  for (const field of OPTIONAL) {
    if (field in part) yield Object.fromEntries(Object.entries(part).filter(([name]) => name !== field)) as Part;
  }
  for (const [field, value] of Object.entries(part)) {
    if ((field === 'value' || field === 'argument') && value !== null) yield { ...part, [field]: null };
  }
  // What a called actor runs may fail when the client calls it.
  if (!('kind' in part) || part.kind !== 'call') return;
  for (const step of part.steps) if (step.do === 'call') yield { ...part, actor: step.actor, steps: step.steps };
}

/** @param convert makes a program of an operation that an earlier version has saved. It may throw for one that is wrong. */
export const programKind = (
  convert: (operation: Operation) => ProgramOperation = (operation) => operation as ProgramOperation,
): OperationKind => ({
  check(operation) {
    try {
      return check(convert(operation));
    } catch (error) {
      if (error instanceof TypeError) return `lacks a field of the kind '${operation.kind}', or has one of another type`;
      throw error;
    }
  },
  shrink: (operation) => simplerPart(convert(operation)),
  code: (operation) => operationCode(convert(operation)),
});

export const PROGRAM_OPERATION_KINDS: Readonly<Record<string, OperationKind>> = Object.fromEntries(
  PROGRAM_KINDS.map((kind) => [kind, programKind()]),
);
