/** The streams and the console of a process. A host function has no process object, but it prints to the log of its host too. */
import { Console } from 'node:console';
import { Attached } from '../../core/attached.js';
import type { RunningProcess } from '../../core/environment.js';
import { isSimulating } from '../../sim/guard/gate.js';
import { currentProcess } from './current-process.js';
import { ownProcessOf } from './own-process.js';
import { logOf, Output, type Sink } from './standard-streams.js';

interface Outputs {
  readonly stdout: NodeJS.WritableStream;
  readonly stderr: NodeJS.WritableStream;
  readonly console: Console;
}

const ofFunctions = new Attached<RunningProcess, Outputs>();

/** In a test, host functions share their modules. A logger may then keep a stream beyond its process, so the sink is that of the writer. */
function writersSink(name: 'stdout' | 'stderr', owner: RunningProcess): Sink {
  const own = logOf(owner, name);
  return {
    write(bytes) {
      if (!isSimulating()) return void process[name].write(bytes);
      const writer = currentProcess(`process.${name}`);
      if (writer === owner) own.write(bytes);
      else outputsOf(writer)[name].write(bytes);
    },
  };
}

export function outputsOf(running: RunningProcess): Outputs {
  const own = ownProcessOf(running);
  if (own !== undefined) return { stdout: own.object.stdout, stderr: own.object.stderr, console: own.console };
  const known = ofFunctions.get(running);
  if (known !== undefined) return known;
  const [stdout, stderr] = [new Output(1, writersSink('stdout', running)), new Output(2, writersSink('stderr', running))];
  const made = { stdout, stderr, console: new Console({ stdout, stderr }) };
  ofFunctions.set(running, made);
  return made;
}
