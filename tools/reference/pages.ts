/** The generated pages of `docs/reference/`: the exports of the package, its commands, the faults of simulations, and Kelpie's parts. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CHECKED_SEEDS, checked } from '../../faults/checked.js';
import { faults } from '../../faults/index.js';
import { whyNotOffered } from '../../runner/cases/draw.js';
import { FAMILIES, type Fault } from '../../src/core/fault.js';
import { EFFECT_WORDS, FAULT_EFFECTS } from '../../src/core/fault-effects.js';
import type { Budget } from '../../src/core/seams.js';
import { randomOf } from '../../src/sim/random.js';
import { apiFileOf, apiPage, type DescribedMembers } from './api.js';
import { commandsPage } from './commands.js';
import { cataloguePage, settingsPage } from './kelpie.js';
import { GENERATED } from './markdown.js';

const SIMULATION = { id: 'any', offers: [], isOpenEnded: true } as const;
const AIMS = 'one of nodes, lease-holder, primary';
const ROOMY: Budget = {
  nodes: ['a', 'b', 'c', 'd', 'e'],
  clients: ['client'],
  downMax: 4,
  lyingDisksMax: 2,
  clockSkewMicrosMax: 500_000,
  clockDriftPpmMax: 500,
  chaosMicros: 60_000_000,
  steps: { all: 100, replicas: 1, rare: { send: 1, receive: 1, disk: 1, timer: 1, statement: 1 } },
};

/** A fault says what a parameter must be when it is given a wrong one. So the page needs no ranges, and shows only the values that are names. */
function parametersOf(fault: Fault): string {
  const sample = fault.draw(randomOf(0), ROOMY);
  const described = (name: string): string => {
    const [, wanted] = /must be ((?:one of|some of|a list of \{).*), not/.exec(fault.check({ ...sample, [name]: '?' }) ?? '') ?? [];
    return wanted === undefined || (name === 'aim' && wanted === AIMS) ? `\`${name}\`` : `\`${name}\`: ${wanted}`;
  };
  return Object.keys(sample)
    .filter((name) => name !== 'startMicros' && name !== 'durationMicros')
    .map(described)
    .join('<br>');
}

function conditionOf(fault: Fault): string {
  if (fault.allowed?.({ ...ROOMY, lyingDisksMax: 0 }) === false) return '. Only with `--profile beyond-budget`';
  return fault.onlyByName === true ? '. Only when named' : '';
}

function measuredEffects(): readonly string[] {
  const all = Object.entries(checked);
  const fired = all.filter(([, figures]) => figures.fired > 0);
  const effective = fired.filter(([, { hadEffect }]) => hadEffect > 0);
  return [
    '## Measured effects',
    '',
    `\`npm run generate -- faults\` runs the first ${CHECKED_SEEDS} seeds of Kelpie's scenarios. For each fault, it repeats up to five runs with that fault disabled, or up to 60 until one differs.`,
    `Of ${all.length} faults, ${fired.length} fired, and ${effective.length} changed a run. \`kelpie-dst list faults --json\` has the figures of each.`,
    '',
    'The command fails if a fault that these seeds can generate never fires or changes nothing. It has no figures for the faults that they cannot generate.',
    '',
  ];
}

function faultsPage(): string {
  const general = faults.filter((fault) => whyNotOffered(fault, SIMULATION, 'swarm') === undefined);
  const effectsOf = ({ effects = [] }: Fault): string => effects.map((effect) => `\`${effect}\``).join(', ');
  const rowOf = (fault: Fault): string =>
    `| \`${fault.id}\` | ${fault.summary}${conditionOf(fault)} | ${effectsOf(fault)} | ${parametersOf(fault)} |`;
  return [
    '# Faults of simulations',
    '',
    GENERATED,
    '',
    'Name faults in the option `faults` or with `--fault`. The seed generates their parameters, and a saved case has them in `params`, where you can edit them. If a value is wrong, `replay` says what it must be.',
    `Every fault also has \`startMicros\` and \`durationMicros\`. A \`rate\` looks like \`{ "numerator": 1, "denominator": 10 }\`, and \`aim\` is ${AIMS}.`,
    '`kelpie-dst list faults` also shows the faults that only Kelpie gets.',
    '',
    'Faults of `database` that name a numeric error or FoundationDB act only on the simulated FoundationDB.',
    '',
    '## Effects',
    '',
    'Each fault declares all that it may do to a system. A storm says in these words [what a group of failures needs](failure-groups.md), and a test [what its system survives](faults-and-invariants.md#say-what-the-system-survives). A shutdown ends in a kill only if it takes more than 60 s. The effects are listed from mild to severe.',
    '',
    '| Effect | Description |',
    '| --- | --- |',
    ...FAULT_EFFECTS.map((effect) => `| \`${effect}\` | ${EFFECT_WORDS[effect]} |`),
    '',
    ...FAMILIES.flatMap((family) => {
      const own = general.filter(({ id }) => id.startsWith(`${family}/`));
      return own.length === 0
        ? []
        : [`## ${family}`, '', '| Fault | Description | Effects | Parameters |', '| --- | --- | --- | --- |', ...own.map(rowOf), ''];
    }),
    ...measuredEffects(),
  ].join('\n');
}

/** The entries of the package that export something, each with its declaration file. @param root of the repository */
export function entriesOf(root: string): readonly { readonly specifier: string; readonly declarations: string }[] {
  const { name, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    readonly name: string;
    readonly exports: Readonly<Record<string, { readonly types?: string }>>;
  };
  return Object.entries(exports).flatMap(([path, { types }]) =>
    types === undefined || path.endsWith('/register') ? [] : [{ specifier: name + path.slice(1), declarations: join(root, types) }],
  );
}

/** By the names of their files. @param root of the repository, after a build */
export function referencePages(root: string): ReadonlyMap<string, string> {
  const described: DescribedMembers = new Map();
  return new Map([
    ...entriesOf(root).map(
      ({ specifier, declarations }) => [apiFileOf(specifier), apiPage(root, specifier, declarations, described)] as const,
    ),
    ['commands.md', commandsPage(root)],
    ['faults.md', faultsPage()],
    ['kelpie-catalogue.md', cataloguePage()],
    ['kelpie-settings.md', settingsPage(root)],
  ]);
}
