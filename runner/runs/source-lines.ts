/** Finds the line of the user's code that emitted an event, so that a failure can point at it. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { unguarded } from '../../src/sim/guard/gate.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { requestOf, stackOf } from '../../src/simulation/event-stacks.js';
import { toEach, type TraceEvent, type TraceListener } from '../../src/core/trace.js';
import { packageRoot } from '../spec-checking/model-checkers/package-root.js';
import { withSourceFiles } from './source-frames.js';
import { type Described, describerOf } from './describer.js';
import { BUILT_IN_SOURCES } from '../cases/built-in.js';

const OWN = packageRoot();
/** Enough to include frames below those of the tool itself. */
const FRAMES_MAX = 40;
const FRAME = /^at (?:async )?(?:(.*?) \()?((?:file:\/\/|[a-z]:\\|\/)(?:[^()]|\([^()]*\))*?):(\d+):\d+\)?$/i;
/** What a user reads and changes of this package. */
const EXAMPLES = /^[\\/](?:dist[\\/])?(?:examples|docs)[\\/]/;
/** A function that only emits says nothing; its caller does. */
const EMITS = /(?:^|[.#])emit$/;

/** The first frame of a stack that belongs neither to Node, a package nor this package, as `file:line`, relative to the current folder. */
export const userLine = (stack: string): string | undefined => lineIn(stack, false);

/** @param withBuiltIn whether lines of the built-in project count too. They begin with the name of this package. */
function lineIn(stack: string, withBuiltIn: boolean): string | undefined {
  for (const line of stack.split('\n')) {
    const [, name = '', address, row] = FRAME.exec((withBuiltIn ? withSourceFiles(line) : line).trim()) ?? [];
    if (address === undefined || row === undefined) continue;
    const path = address.startsWith('file:') ? fileURLToPath(address) : address;
    const own = path.startsWith(OWN) ? path.slice(OWN.length) : undefined;
    if (own === undefined || EXAMPLES.test(own)) {
      if (!/[\\/]node_modules[\\/]/.test(path)) return `${relative(process.cwd(), path)}:${row}`;
      continue;
    }
    const [, builtIn] = BUILT_IN_SOURCES.exec(own) ?? [];
    if (withBuiltIn && builtIn !== undefined && !EMITS.test(name)) return `kelpie-dst/${builtIn.replaceAll('\\', '/')}:${row}`;
  }
  return undefined;
}

/** Adds the emitting line to an event of a program. @param writes the stacks of the writes to connections so far, by the index of their event */
function recordSource(event: TraceEvent, writes: Map<number, Error>): void {
  const { type } = event.body;
  if (event.node === '' || type === 'deliver' || (type === 'send' && !('port' in event.body))) return;
  const limit = Error.stackTraceLimit;
  Error.stackTraceLimit = FRAMES_MAX;
  const here = new Error('where');
  Error.stackTraceLimit = limit;
  // Formatting a stack costs more than taking it, and few writes are asked for.
  if (type === 'send') return void writes.set(event.index, here);
  const { stack = '' } = here;
  const thrown = stackOf(event.body) ?? writes.get(requestOf(event.body) ?? -1)?.stack;
  // This runs in an event of a simulated process, where the guard would refuse to read the current folder.
  const line = unguarded(() => userLine(thrown ?? stack) ?? lineIn(stack, true));
  if (line !== undefined) event.source = line;
}

/** Adds to each recorded event the line that emitted it, and what its project and scenario say about it. */
export function recorderOf(scenario: Described, { events }: Pick<Catalogue, 'events'> = {}): TraceListener {
  const writes = new Map<number, Error>();
  return toEach([(event) => recordSource(event, writes), describerOf(scenario, events)]);
}
