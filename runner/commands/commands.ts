/** The commands, in the order of the help. Each is a file that is loaded when its command is called, since together they take long to load. */
import type { Command } from './command.js';

interface Entry {
  /** The name with its positional arguments, as yargs reads it. */
  readonly command: string;
  readonly describe: string;
  readonly load: () => Promise<Command>;
}

export const COMMANDS: Readonly<Record<string, Entry>> = {
  run: {
    command: 'run',
    describe: 'Run one seed under faults, against invariants and TLA+ specs; --tlc has TLC confirm it',
    load: async () => (await import('./run.js')).runCommand,
  },
  storm: {
    command: 'storm',
    describe: 'Run many seeds on worker threads and group their failures',
    load: async () => (await import('./storm.js')).stormCommand,
  },
  replay: {
    command: 'replay <what>',
    describe: 'Run a saved failure again, and say whether it is still there',
    load: async () => (await import('./replay.js')).replayCommand,
  },
  spec: {
    command: 'spec',
    describe: 'Check the TLA+ specs and runs against them, measure coverage, replay counterexamples, install TLC',
    load: async () => (await import('./spec.js')).specCommand,
  },
  list: {
    command: 'list <catalogue>',
    describe: 'List the scenarios, faults, invariants, specs or known bugs',
    load: async () => (await import('./list.js')).listCommand,
  },
  bugs: {
    command: 'bugs [ids..]',
    describe: 'Run storms against the known bugs, and show how many seeds it takes to find each',
    load: async () => (await import('./bugs.js')).bugsCommand,
  },
  shrink: {
    command: 'shrink <what>',
    describe: 'Find the smallest case that still fails',
    load: async () => (await import('./shrink.js')).shrinkCommand,
  },
  report: {
    command: 'report <folders..>',
    describe: 'Write the reports of a stored storm again, or merge the shards of a storm or of races',
    load: async () => (await import('./report.js')).reportCommand,
  },
  explore: {
    command: 'explore',
    describe: 'Try every schedule of a small case, or every fault at every crash point, up to a bound',
    load: async () => (await import('./explore.js')).exploreCommand,
  },
  init: {
    command: 'init [folder]',
    describe: 'Write a first simulation, its test, a config and a CI workflow into a project',
    load: async () => (await import('./init.js')).initCommand,
  },
  races: {
    command: 'races <file>',
    describe: 'Find races and partial writes in a service, without assertions',
    load: async () => (await import('./races.js')).racesCommand,
  },
  'check-history': {
    command: 'check-history <files..>',
    describe: 'Check whether a recorded history (EDN of Jepsen, or JSON) is linearizable, or which anomalies its transactions have',
    load: async () => (await import('./check-history.js')).checkHistoryCommand,
  },
  doctor: {
    command: 'doctor',
    describe: 'Show what is installed, what is missing, and how to install it',
    load: async () => (await import('./doctor.js')).doctorCommand,
  },
};
