/** Finds the line of the user's code that emitted an event, so that a failure can point at it. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unguarded } from '../../src/sim/guard/gate.js';
import type { Scenario } from '../../src/core/scenario.js';
import type { TraceValue } from '../../src/core/ports.js';
import { stackOf } from '../../src/simulation/event-stacks.js';
import type { TraceEvent, TraceListener } from '../../src/core/trace.js';
import { packageRoot } from '../spec-checking/model-checkers/package-root.js';
import { withSourceFiles } from './source-frames.js';

const OWN = packageRoot();
/** Enough to include frames below those of the tool itself. */
const FRAMES_MAX = 40;
const FRAME = /^at (?:async )?(?:(.*?) \()?((?:file:\/\/|[a-z]:\\|\/)[^()]*?):(\d+):\d+\)?$/i;
/** What a user reads and changes of this package. */
const EXAMPLES = /^[\\/](?:dist[\\/])?(?:examples|docs)[\\/]/;
/** What a simulation runs of this package: Kelpie and its scenarios. */
const UNDER_TEST = /^[\\/](?:dist[\\/])?((?:scenarios|src[\\/]kelpie)[\\/].*)/;
/** A function that only emits says nothing; its caller does. */
const EMITS = /(?:^|[.#])emit$/;

/** The first frame of a stack that belongs neither to Node, a package nor this package, as `file:line`, relative to the current folder. */
export const userLine = (stack: string): string | undefined => lineIn(stack, false);

/** @param withKelpie whether lines of Kelpie count too. They begin with the name of this package. */
function lineIn(stack: string, withKelpie: boolean): string | undefined {
  for (const line of stack.split('\n')) {
    const [, name = '', address, row] = FRAME.exec((withKelpie ? withSourceFiles(line) : line).trim()) ?? [];
    if (address === undefined || row === undefined) continue;
    const path = address.startsWith('file:') ? fileURLToPath(address) : address;
    const own = path.startsWith(OWN) ? path.slice(OWN.length) : undefined;
    if (own === undefined || EXAMPLES.test(own)) {
      if (!/[\\/]node_modules[\\/]/.test(path)) return `${relative(process.cwd(), path)}:${row}`;
      continue;
    }
    const [, kelpie] = UNDER_TEST.exec(own) ?? [];
    if (withKelpie && kelpie !== undefined && !EMITS.test(name)) return `kelpie-dst/${kelpie.replaceAll('\\', '/')}:${row}`;
  }
  return undefined;
}

/** A recorder that adds the emitting line to each event of a program. */
export function recordSources(event: TraceEvent): void {
  if (event.node === '' || event.body.type === 'send' || event.body.type === 'deliver') return;
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const { stack = '' } = new Error('where');
  Error.stackTraceLimit = limit;
  const thrown = stackOf(event.body);
  // This runs in an event of a simulated process, where the guard would refuse to read the current folder.
  const line = unguarded(() => userLine(thrown ?? stack) ?? lineIn(stack, true));
  if (line !== undefined) event.source = line;
}

/** Adds to each recorded event the line that emitted it, and the sentence that the scenario has for its type. */
export function recorderOf({ sentences = {} }: Pick<Scenario, 'sentences'>, recorder: TraceListener = recordSources): TraceListener {
  return (event) => {
    recorder(event);
    const { type } = event.body;
    const sentence = Object.hasOwn(sentences, type) ? sentences[type] : undefined;
    if (sentence !== undefined) event.words = sentence(event.body as unknown as Readonly<Record<string, TraceValue>>);
  };
}
