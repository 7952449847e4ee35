/** `doctor`: shows which programs this machine has, which are missing, and how to install them. */
import { Chalk } from 'chalk';
import type { InferredOptionTypes } from 'yargs';
import { printable } from '../../reports/text.js';
import { EXIT } from '../../src/core/run.js';
import { examine, type Finding, thisHost } from './doctor/checks.js';
import { nodeConfigWarnings } from './doctor/node-configs.js';
import { COLOUR_FLAG, JSON_FLAG, wantsColour } from './flags.js';
import { jsonDocument } from '../../reports/json-document.js';
import { ownStream } from '../output/program-output.js';
import type { Command, Help } from './command.js';

const DOCTOR_FLAGS = {
  json: JSON_FLAG,
  color: COLOUR_FLAG,
} as const;

const DOCTOR_HELP: Help<keyof typeof DOCTOR_FLAGS> = {
  groups: {
    Output: ['json', 'color'],
  },
  common: ['json'],
  examples: [
    ['doctor', 'one line for each program that kelpie-dst needs or can use'],
    ['doctor --json', 'the same, for a script'],
  ],
};

export const doctorCommand: Command<InferredOptionTypes<typeof DOCTOR_FLAGS>> = {
  flags: DOCTOR_FLAGS,
  help: DOCTOR_HELP,
  builder: (yargs) => yargs.options(DOCTOR_FLAGS),
  handler: async ({ json, color }) => {
    const findings = await examine(thisHost);
    const ok = findings.every(({ found, required }) => found || !required);
    const warnings = await nodeConfigWarnings('.');
    ownStream(process.stdout).write(
      json ? jsonDocument({ ok, findings, warnings }) : doctorText(findings, wantsColour(color, process.stdout, process.env), warnings),
    );
    process.exitCode = ok ? EXIT.clean : EXIT.usage;
  },
};

/** One line for each finding. A missing one has two more lines: what is wrong, and how to install it. */
export function doctorText(findings: readonly Finding[], colour: boolean, warnings: readonly string[] = []): string {
  const paint = new Chalk({ level: colour ? 1 : 0 });
  const width = Math.max(...findings.map(({ id }) => id.length));
  const indent = ' '.repeat(width + 12);
  const lines = findings.flatMap(({ id, found, version, required, purpose, remedy, problem }) => {
    const state = found ? paint.green('found'.padEnd(8)) : required ? paint.red('MISSING'.padEnd(8)) : paint.yellow('missing'.padEnd(8));
    const first = `${id.padEnd(width)}  ${state}  ${found ? `${printable(version)}; ` : ''}for ${purpose}`;
    return found ? [first] : [first, `${indent}${printable(problem)}`, `${indent}to install it: ${remedy}`];
  });
  const missing = findings.filter(({ found, required }) => !found && required).map(({ id }) => id);
  const verdict = missing.length === 0 ? 'Everything that kelpie-dst needs is installed.' : `Missing and needed: ${missing.join(', ')}.`;
  const warned = warnings.map((warning) => `${paint.yellow('Warning:')} ${printable(warning)}`);
  return `${[...lines, '', ...warned, verdict].join('\n')}\n`;
}
