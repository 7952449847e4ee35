/** `list`: the catalogues. */
import { checked } from '../../faults/checked.js';
import { nearest } from '../../src/core/nearest.js';
import { openProject, projectWith, type Project } from '../cases/project.js';
import { openWithNotice } from './built-in-notice.js';
import { readSpecs } from '../tla/model-checkers/spec-catalogue.js';
import { UsageError } from '../../src/core/usage-error.js';
import { jsonDocument } from '../../reports/json-document.js';
import { printError, printJson, printText } from '../output/print.js';
import type { Command, Help } from './command.js';
import type { Catalogue } from '../../src/core/catalogue.js';
import { DEFAULT_SCENARIO } from '../cases/built-in.js';
import { configFile } from '../cases/config-file.js';
import { mappingsOf } from '../cases/spec-names.js';
import { simulationFiles } from '../cases/simulation-files.js';

interface Row {
  readonly id: string;
  readonly summary: string;
  /** What states the same in TLA+. */
  readonly spec?: string;
  /** For scenarios in a project without a config: a file, or `built-in`. */
  readonly origin?: string | undefined;
}

/** What a line shows. */
const COLUMNS: Readonly<Record<string, readonly (keyof Row)[]>> = {
  bugs: ['id', 'summary', 'spec'],
  invariants: ['id', 'summary', 'spec'],
};
const COLUMNS_DEFAULT: readonly (keyof Row)[] = ['id', 'summary'];

const CATALOGUES: Readonly<Record<string, (catalogue: Catalogue) => readonly Row[]>> = {
  scenarios: (catalogue) =>
    catalogue.scenarios.map(({ id, summary, offers }) => ({
      id,
      summary,
      offers,
      // Kelpie's specs have no model of the user.
      ownSpecs: mappingsOf(catalogue, id).flatMap(({ module, model }) => (model === undefined ? [] : [module])),
    })),
  faults: ({ faults }) =>
    faults.map(({ id, summary, core, needs, effects = [], beyondBudget = false, scripted = false }) => ({
      id,
      summary,
      family: id.slice(0, id.indexOf('/')),
      core,
      needs,
      effects,
      beyondBudget,
      // Written into cases by `explore`, never drawn, so it has no figures.
      scripted,
      // In how many seeds of the last check it fired, and in how many of a few it mattered. A fault that was added since has no figures.
      ...(checked[id] ?? { fired: 0, hadEffect: 0 }),
    })),
  invariants: ({ invariants }) =>
    invariants.flatMap(({ id, statement, kind, spec, rows }) => [
      { id, summary: statement, kind, ...(spec === undefined ? {} : { spec }) },
      ...Object.entries(rows?.statements ?? {}).map(([row, summary]) => ({ id: row, summary, kind, rowOf: id })),
    ]),
  specs: () =>
    readSpecs().map(({ module, summary, good, bugs }) => ({
      id: module,
      summary,
      invariants: good.parsed.invariants,
      bugConfigs: bugs.map(({ variant }) => variant),
    })),
  bugs: ({ bugs }) =>
    bugs.map(({ id, summary, spec }) => ({
      id,
      summary,
      ...(spec === undefined ? {} : { spec: `${spec.module}/${spec.config}` }),
    })),
};

const LIST_FLAGS = {
  json: { type: 'boolean', default: false, describe: 'Print one JSON array' },
} as const;

interface ListArguments {
  readonly catalogue: string;
  readonly json: boolean;
}

const LIST_HELP: Help<keyof typeof LIST_FLAGS> = {
  needs: `one of ${Object.keys(CATALOGUES).join(', ')}`,
  groups: {
    Output: ['json'],
  },
  common: ['json'],
  examples: [
    ['list scenarios', 'what --scenario takes'],
    ['list invariants', 'what runs are checked against'],
  ],
};

export const listCommand: Command<ListArguments> = {
  flags: LIST_FLAGS,
  help: LIST_HELP,
  builder: (yargs) =>
    yargs.positional('catalogue', { type: 'string', demandOption: true, describe: Object.keys(CATALOGUES).join(', ') }).options(LIST_FLAGS),
  handler: async (args) => {
    const print = args.json ? printJson : printText;
    print(textOf(await rowsOf(args), args));
  },
};

const textOf = (rows: readonly Row[], { catalogue, json }: ListArguments): string =>
  json
    ? jsonDocument(rows)
    : table(rows, COLUMNS[catalogue] ?? (rows[0]?.origin === undefined ? COLUMNS_DEFAULT : ['id', 'origin', 'summary']));

function projectFor(name: string, json: boolean): Promise<Project> {
  if (name === 'scenarios') return openWithNotice('all', json);
  return name === 'bugs' || name === 'invariants' || name === 'faults' ? projectWith(name) : openProject([DEFAULT_SCENARIO]);
}

/** Loads one file at a time, so that the list also helps where two simulations have one name, or a file has a mistake. */
async function ownRows(files: readonly string[], rowsIn: (catalogue: Catalogue) => readonly Row[]): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const file of files) {
    try {
      const { catalogue, moduleOf } = await openProject([file]);
      rows.push(...rowsIn(catalogue).map((row) => ({ ...row, origin: moduleOf(row.id) })));
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      printError(`left out of the list: ${error.message}`);
    }
  }
  return rows;
}

async function rowsOf({ catalogue: name, json }: ListArguments): Promise<readonly Row[]> {
  const rows = Object.hasOwn(CATALOGUES, name) ? CATALOGUES[name] : undefined;
  const files = name === 'scenarios' && configFile() === undefined ? simulationFiles() : [];
  if (rows !== undefined && files.length > 0) {
    const builtIn = rows((await openProject([DEFAULT_SCENARIO])).catalogue);
    return [...(await ownRows(files, rows)), ...builtIn.map((row) => ({ ...row, origin: 'built-in' }))];
  }
  if (rows !== undefined) return rows((await projectFor(name, json)).catalogue);
  const names = Object.keys(CATALOGUES);
  const near = nearest(name, names);
  throw new UsageError(
    `there is no catalogue '${name}'${near === '' ? '' : `; did you mean ${near}?`}\nThe catalogues are ${names.join(', ')}`,
  );
}

function table(rows: readonly Row[], columns: readonly (keyof Row)[]): string {
  const cells = rows.map((row) => columns.map((column) => row[column] ?? ''));
  const widths = columns.map((_, at) => Math.max(0, ...cells.map((texts) => texts[at]?.length ?? 0)));
  return cells
    .map(
      (texts) =>
        `${texts
          .map((text, at) => text.padEnd(widths[at] ?? 0))
          .join('  ')
          .trimEnd()}\n`,
    )
    .join('');
}
