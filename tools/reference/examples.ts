/** The examples of the reference as whole modules, so that a compiler can check them. */
import { exportsOf } from './exports.js';
import { entriesOf } from './pages.js';

/** What examples use without defining it. */
const CONTEXT = `import type * as dst from 'kelpie-dst';
import type * as kelpie from 'kelpie-dst/kelpie';

declare global {
  const sim: dst.Sim;
  const host: dst.HostContext;
  const platform: dst.Platform;
  const program: dst.SimulationProgram;
  const scenario: dst.Scenario;
  const run: dst.Run;
  const trace: readonly dst.TraceEvent[];
  const mapping: dst.SpecOptions['mapping'];
  const file: dst.DiskFile;
  const key: Uint8Array;
  const bytes: Uint8Array;
  const error: unknown;
  const client: kelpie.Client;
  const Counter: kelpie.ActorDefinition<'counter', { count: number }, { add: (ctx: kelpie.Context<{ count: number }>) => number }>;
  const test: typeof import('vitest').test;
  const z: typeof import('zod').z;
}
`;

/** By the names of their files. Each imports the exports that it mentions. @param root of the repository, after a build */
export function exampleModules(root: string): ReadonlyMap<string, string> {
  const values = entriesOf(root).flatMap(({ specifier, declarations }) =>
    [...exportsOf(declarations).values()].filter(({ isValue }) => isValue).map((one) => ({ ...one, specifier })),
  );
  const modules = values.flatMap(({ name, example, specifier }, number) => {
    if (example === undefined) return [];
    // Where two entries export one name, the entry of the example wins.
    const sources = new Map([...values, ...values.filter((one) => one.specifier === specifier)].map((one) => [one.name, one.specifier]));
    const words = new Set(example.split(/\W+/));
    const imports = [...sources].filter(([word]) => words.has(word)).map(([word, from]) => `import { ${word} } from '${from}';\n`);
    return [[`example-${number}-${name}.mts`, `${imports.join('')}\n${example}\n`] as const];
  });
  return new Map([['context.mts', CONTEXT], ...modules]);
}
