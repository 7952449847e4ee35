/** The help of the program itself. yargs cannot group commands, so its text is laid out here, for 80 columns. */
import type { Argv } from 'yargs';
import { EXIT } from '../../../src/core/run.js';
import { COMMANDS } from '../commands.js';

const OPENING = `$0 <command>

Deterministic simulation testing. Runs the Kelpie actor runtime, or your own
system, under simulated faults. A run is checked against the invariants and TLA+
specs that it has, and TLC can confirm it. A seed makes a failure replayable.`;

const EXAMPLES = `Examples:
  $0 run --seed 42        one run of Kelpie under faults
  $0 run --seed 42 --tlc  and have TLC confirm it`;

const EXIT_CODES = `Exit codes: ${EXIT.clean} passed; ${EXIT.bug} a check failed, or a run has any verdict but pass (even
unknown); ${EXIT.usage} wrong usage or environment, or an internal error; ${EXIT.undecided} undecided, since
too little was checked; ${EXIT.interrupted} interrupted.`;

const MORE = "'$0 help <command>' shows its common flags; --help-all shows all.";

/** One line for each command. The first of each task names that task. */
export function commandsByTask(): string {
  const entries = Object.entries(COMMANDS);
  const taskWidth = Math.max(...entries.map(([, { task }]) => task.length));
  const nameWidth = Math.max(...entries.map(([name]) => name.length));
  return entries
    .map(([name, { task, summary }], at) => {
      const heading = entries[at - 1]?.[1].task === task ? '' : task;
      return `${heading.padEnd(taskWidth)}  ${name.padEnd(nameWidth)}  ${summary}`;
    })
    .join('\n');
}

export const withProgramHelp = (yargs: Argv): Argv =>
  yargs
    // Wrapping would remove the indentation.
    .wrap(null)
    .usage([OPENING, commandsByTask(), EXAMPLES].join('\n\n'))
    .epilogue(`${EXIT_CODES}\n\n${MORE}`);
