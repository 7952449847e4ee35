/**
 * Joins compiled modules. Node takes longer to find and open a small module than to run it, and every thread of a command loads hundreds.
 *
 * The modules of a group move into its `joined.js`, and each leaves a file that exports its names from there. So every module still exists
 * once, under its own path. Kelpie's runtime is in no group, so that stacks of real nodes name its files. Kelpie's own catalogue gets a copy
 * of it instead.
 */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join, posix, relative, sep } from 'node:path';
import { build } from 'esbuild';

/** Folders that do not import each other in a circle. */
const GROUPS = ['src/sim', 'src/node', 'faults', 'invariants'];
/** Modules that are needed without their group. They stay as they are, and so does everything that they import. */
const UNJOINED = [
  // By simulations of users, also in pages.
  'invariants/histories',
  'invariants/linearizability',
  'invariants/transactions',
  'invariants/invariant.js',
  // By the thread of a command, which simulates nothing.
  'src/node/own-modules.js',
  'src/node/project-folder.js',
  'src/sim/event-batch.js',
  'src/sim/random.js',
  'src/sim/seams.js',
];
const JOINED = 'joined.js';

const CATALOGUE = 'runner/cases/kelpie-catalogue.js';
const COPIED_TO_CATALOGUE = [CATALOGUE, 'scenarios', 'specs', 'src/kelpie'];
/** Replayed counterexamples put parts of the copy into the runtime itself, and both ask for the class of an error. */
const NEVER_COPIED = 'src/kelpie/errors.js';

const slashed = (path) => path.replaceAll(sep, '/');
/** The file or folder among the places that contains the path. */
const placeOf = (path, places) => places.find((place) => path === place || path.startsWith(`${place}/`));
const joinedOf = (path) => `${placeOf(path, GROUPS)}/${JOINED}`;
const addressOf = (path, from) => `./${posix.relative(posix.dirname(from), path)}`;
const exportLine = (pairs, address) => `export { ${pairs.map((pair) => pair.join(' as ')).join(', ')} } from '${address}';\n`;

/** For each module that is joined, its exports as pairs: the name in `joined.js`, and its own. */
async function exportsOf(built) {
  const paths = readdirSync(built, { recursive: true })
    .map(slashed)
    .filter((path) => path.endsWith('.js') && placeOf(path, GROUPS) !== undefined)
    .sort((a, b) => (a < b ? -1 : 1));
  const options = { entryPoints: paths, absWorkingDir: built, outdir: 'unwritten', outbase: '.', format: 'esm', write: false };
  const { outputs } = (await build({ ...options, metafile: true })).metafile;
  const unjoined = new Set(paths.filter((path) => placeOf(path, UNJOINED) !== undefined));
  // The set grows during this loop.
  for (const path of unjoined) {
    for (const one of outputs[`unwritten/${path}`]?.imports ?? []) unjoined.add(posix.join(posix.dirname(path), one.path));
  }
  const joined = paths.filter((path) => !unjoined.has(path));
  return new Map(joined.map((path, nth) => [path, outputs[`unwritten/${path}`].exports.map((name) => [`${name}$${nth}`, name])]));
}

/** Bundles the modules that `contains` accepts. Imports of the others lead to their `joined.js`, or to themselves. */
async function bundle(built, exported, outfile, entry, contains) {
  const others = {
    name: 'others',
    setup(bundler) {
      bundler.onResolve({ filter: /^\./ }, ({ path: asked, resolveDir, namespace }) => {
        if (namespace === 'joined') return { path: asked, external: true };
        const path = slashed(relative(built, join(resolveDir, asked)));
        if (contains(path)) return undefined;
        return exported.has(path) ? { path, namespace: 'joined' } : { path: addressOf(path, outfile), external: true };
      });
      bundler.onLoad({ filter: /./, namespace: 'joined' }, ({ path }) => ({
        contents: exportLine(exported.get(path), addressOf(joinedOf(path), outfile)),
      }));
    },
  };
  await build({
    ...entry,
    outfile,
    absWorkingDir: built,
    allowOverwrite: true,
    bundle: true,
    format: 'esm',
    packages: 'external',
    sourcemap: true,
    sourcesContent: false,
    plugins: [others],
  });
}

/** @param built the folder with the compiled code */
export async function joinModules(built) {
  const exported = await exportsOf(built);
  await bundle(
    built,
    exported,
    CATALOGUE,
    { entryPoints: [CATALOGUE] },
    (path) => path !== NEVER_COPIED && placeOf(path, COPIED_TO_CATALOGUE) !== undefined,
  );
  for (const outfile of GROUPS.map(joinedOf)) {
    const members = new Map([...exported].filter(([path]) => joinedOf(path) === outfile));
    const lines = [...members].map(([path, pairs]) =>
      exportLine(
        pairs.map((pair) => pair.toReversed()),
        `./${path}`,
      ),
    );
    await bundle(built, exported, outfile, { stdin: { contents: lines.join(''), resolveDir: built } }, (path) => members.has(path));
    for (const [path, pairs] of members) {
      writeFileSync(join(built, path), exportLine(pairs, addressOf(outfile, path)));
      rmSync(join(built, `${path}.map`));
    }
  }
}
