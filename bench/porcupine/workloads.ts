/** The histories of the comparison: test files from a checkout of Porcupine, and longer ones that a seed draws. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { HistoryEvent } from '../../src/checkers/histories/history.js';
import { type KvInput, kvModel } from '../../src/checkers/linearizability/object-models.js';
import type { HistoryOperation } from '../../src/checkers/linearizability/sequential-model.js';
import type { Json } from '../../src/checkers/linearizability/value-text.js';
import { readHistory } from '../../runner/histories/history-file.js';
import { historyOf } from './generated-history.js';

export type Operation = HistoryOperation<KvInput, Json>;

export interface Workload {
  readonly name: string;
  /** Values are texts if this is one, and otherwise integers from 0. */
  readonly initial: '' | null;
  readonly histories: readonly (readonly Operation[])[];
}

export function* workloads(checkout: string): Generator<Workload> {
  const logs = join(checkout, 'test_data', 'jepsen');
  const etcd = readdirSync(logs).map((name) => recorded(join(logs, name)));
  yield { name: 'logs of etcd by Jepsen', initial: null, histories: etcd.filter((history) => history.length > 0) };
  const store = (name: string) => [recorded(join(checkout, 'test_data', 'kv', name))];
  yield { name: 'key-value store, 50 clients', initial: '', histories: store('c50-ok.txt') };
  yield { name: 'the same with wrong responses', initial: '', histories: store('c50-bad.txt') };
  yield drawn('50 keys, 20 clients', 50, 100_000);
  yield drawn('1,000 keys, 20 clients', 1_000, 100_000);
  yield drawn('one key, 20 clients', 1, 100_000);
}

/** A read without an answer says nothing, and would only slow Porcupine down. */
const saysSomething = ({ input, end }: Operation): boolean => input.kind !== 'get' || end !== undefined;

function drawn(name: string, keys: number, length: number): Workload {
  const history = historyOf(length, kvModel, (random, value): KvInput => {
    const key = `k${random.int(keys)}`;
    return random.chance(1, 2) ? { kind: 'get', key } : { kind: 'put', key, value };
  });
  return { name, initial: null, histories: [history.filter(saysSomething).sort((a, b) => a.call - b.call)] };
}

function recorded(file: string): readonly Operation[] {
  // Behind the name of the logger, a log has the lines of history.txt.
  const text = readFileSync(file, 'utf8').replaceAll(/^INFO .*? - /gm, '');
  if (text === '') return [];
  return readHistory([{ file, text }])
    .invocations.filter(({ answer }) => answer?.type !== 'fail')
    .map(({ call, callAt, answer, answerAt }): Operation => {
      const input = inputOf(call);
      const asked = { client: call.process, input, call: callAt };
      if (answer?.type !== 'ok') return { ...asked, end: undefined, output: undefined };
      return { ...asked, end: answerAt, output: input.kind === 'get' ? answer.value : input.kind === 'cas' ? true : null };
    })
    .filter(saysSomething);
}

function inputOf({ f, value, fields }: HistoryEvent): KvInput {
  const key = typeof fields['key'] === 'string' ? fields['key'] : '';
  if (f === 'read' || f === 'get') return { kind: 'get', key };
  if (f === 'append') return { kind: 'append', key, value: value as string };
  if (f !== 'cas') return { kind: 'put', key, value };
  const [from, to] = value as readonly [Json, Json];
  return { kind: 'cas', key, from, to };
}
