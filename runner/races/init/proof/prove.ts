/** Tries a recorded description in the simulator, and tells the result. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { counted, printable } from '../../../../reports/text.js';
import { type Example, failsInBody } from '../examples.js';
import type { Expected, Proof, ProofOrder } from './contract.js';

const MAIN = new URL('./proof-main.js', import.meta.url);

const expectedOf = (example: Example): Expected => ({
  name: example.name,
  status: example.isOfOtherUser === true ? undefined : example.status,
  writes: example.writes > 0 && !example.overlaps,
  isClean: failsInBody(example) === false,
});

/** A process loads a project only once, and from its working directory. So each attempt gets its own. */
export async function prove(project: string, path: string, used: readonly Example[], signal: AbortSignal): Promise<Proof> {
  const child = fork(MAIN, { cwd: project, stdio: ['ignore', 'ignore', 'inherit', 'ipc'], signal });
  let proof: Proof | undefined;
  child.once('message', (message) => (proof = message as Proof));
  child.send({ file: `./${path}`, expected: used.map(expectedOf) } satisfies ProofOrder);
  const [code, killedBy] = (await once(child, 'close').finally(() => signal.throwIfAborted())) as [number | null, string];
  return proof ?? { obstacle: `the simulator ended with ${code ?? killedBy}`, mismatches: [], unreached: [] };
}

export const isProved = ({ obstacle, mismatches }: Proof): boolean => obstacle === undefined && mismatches.length === 0;

const indented = (text: string, margin: string): readonly string[] => text.split('\n').map((line) => margin + printable(line));

export function proofText({ obstacle, mismatches, unreached }: Proof, used: readonly Example[]): string {
  if (obstacle !== undefined) return ['The description does not run yet:', ...indented(obstacle, '  '), ''].join('\n');
  const matching = used.filter(({ name }) => !mismatches.some((one) => one.name === name));
  return [
    `In the simulator, ${matching.length} of ${counted(used.length, 'request')} ${matching.length === 1 ? 'responds' : 'respond'} as in the tests:`,
    ...matching.map(({ name }) => `  ok       ${printable(name)}`),
    ...mismatches.flatMap(({ name, reason, remedy }) => [
      `  differs  ${printable(name)}`,
      ...indented(`${reason}\n${remedy}`, ' '.repeat(13)),
    ]),
    ...unreached.filter((text) => !mismatches.some(({ remedy }) => remedy.includes(text))).map((text) => `  caveat   ${printable(text)}`),
    '',
  ].join('\n');
}
