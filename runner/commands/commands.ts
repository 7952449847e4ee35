/** The commands, in the order of the help. Each is a file that is loaded when its command is called, since together they take long to load. */
import type { Command, NamedCommand } from './command.js';

interface Entry extends Pick<NamedCommand, 'command' | 'describe'> {
  readonly task: 'Find bugs' | 'Reproduce' | 'Set up' | 'Advanced';
  /** Its line in the help of the program, which fits 80 columns. */
  readonly summary: string;
  readonly load: () => Promise<Command>;
}

export const COMMANDS: Readonly<Record<string, Entry>> = {
  run: {
    task: 'Find bugs',
    command: 'run',
    summary: 'Run one seed against invariants and TLA+ specs',
    describe: 'Run one seed under faults, against invariants and TLA+ specs; --tlc has TLC confirm it',
    load: async () => (await import('./run.js')).runCommand,
  },
  storm: {
    task: 'Find bugs',
    command: 'storm',
    summary: 'Run many seeds, and group their failures',
    describe: 'Run many seeds on worker threads and group their failures',
    load: async () => (await import('./storm.js')).stormCommand,
  },
  races: {
    task: 'Find bugs',
    command: 'races <file>',
    summary: 'Find races in a service, without assertions',
    describe: 'Find races and partial writes in a service, without assertions',
    load: async () => (await import('./races.js')).racesCommand,
  },
  replay: {
    task: 'Reproduce',
    command: 'replay [what]',
    summary: 'Run a saved failure again',
    describe: 'Run a saved failure again, and say whether it is still there',
    load: async () => (await import('./replay.js')).replayCommand,
  },
  shrink: {
    task: 'Reproduce',
    command: 'shrink [what]',
    summary: 'Find the smallest case that still fails',
    describe: 'Find the smallest case that still fails',
    load: async () => (await import('./shrink.js')).shrinkCommand,
  },
  init: {
    task: 'Set up',
    command: 'init [folder]',
    summary: 'Add a first simulation to a project',
    describe: 'Write a first simulation, its test, a config and a CI workflow into a project',
    load: async () => (await import('./init.js')).initCommand,
  },
  doctor: {
    task: 'Set up',
    command: 'doctor',
    summary: 'Show what is installed or missing',
    describe: 'Show what is installed, what is missing, and how to install it',
    load: async () => (await import('./doctor.js')).doctorCommand,
  },
  list: {
    task: 'Set up',
    command: 'list <catalogue>',
    summary: 'List scenarios, faults, invariants, specs or bugs',
    describe: 'List the scenarios, faults, invariants, specs or known bugs',
    load: async () => (await import('./list.js')).listCommand,
  },
  spec: {
    task: 'Advanced',
    command: 'spec',
    summary: 'Check the TLA+ specs, and install TLC',
    describe: 'Check the TLA+ specs and runs against them, measure coverage, replay counterexamples, install TLC',
    load: async () => (await import('./spec.js')).specCommand,
  },
  explore: {
    task: 'Advanced',
    command: 'explore',
    summary: 'Try every schedule or crash point, up to a bound',
    describe: 'Try every schedule of a small case, or every fault at every crash point, up to a bound',
    load: async () => (await import('./explore.js')).exploreCommand,
  },
  'check-history': {
    task: 'Advanced',
    command: 'check-history <files..>',
    summary: "Check a recorded history, such as Jepsen's",
    describe: 'Check whether a recorded history (EDN of Jepsen, or JSON) is linearizable, or which anomalies its transactions have',
    load: async () => (await import('./check-history.js')).checkHistoryCommand,
  },
  report: {
    task: 'Advanced',
    command: 'report <folders..>',
    summary: 'Write reports again, or merge shards',
    describe: 'Write the reports of a stored storm again, or merge the shards of a storm or of races',
    load: async () => (await import('./report.js')).reportCommand,
  },
  bugs: {
    task: 'Advanced',
    command: 'bugs [ids..]',
    summary: 'Measure how soon storms find the known bugs',
    describe: 'Run storms against the known bugs, and show how many seeds it takes to find each',
    load: async () => (await import('./bugs.js')).bugsCommand,
  },
};
