/**
 * Joins compiled modules. Node takes longer to find and open a small module than to run it, and every thread of a command loads hundreds.
 *
 * The modules of a group move into the `joined.js` of its folder, and each leaves a file that exports its names from there. So every module
 * still exists once, under its own path. Kelpie's runtime is in no group, so that stacks of real nodes name its files. Kelpie's own catalogue
 * gets a copy of it instead.
 */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, posix, relative, sep } from 'node:path';
import { build } from 'esbuild';

/**
 * By folder, the files and folders that a group begins with. It also takes all that they import and no earlier group has, so groups never
 * import each other in a circle. Pages use the groups up to `faults`, which therefore must need nothing of Node.
 */
const GROUPS = {
  src: [
    'src/core/attached.js',
    'src/core/former-fields.js',
    'src/core/frame.js',
    'src/kelpie/events/kelpie-events.js',
    'src/core/run.js',
    'src/core/trace.js',
    'src/core/usage-error.js',
  ],
  // What the thread of a command needs of the simulator.
  'src/sim/guard': [
    'runner/cases/draw.js',
    'src/core/scenario.js',
    'src/core/mapping.js',
    'src/sim/guard/gate.js',
    'src/simulation/event-stacks.js',
    'src/simulation/simulation-events.js',
  ],
  'src/sim': ['src/sim'],
  'src/checkers/histories': [
    'src/checkers/histories',
    'src/core/invariant.js',
    'src/checkers/linearizability',
    'src/checkers/transactions',
  ],
  'src/simulation': ['runner/entries/former-names.js', 'src/simulation'],
  faults: ['faults'],
  invariants: ['invariants'],
  'runner/cases': ['runner/cases/asked-case.js', 'runner/runs/progress.js'],
  'runner/commands': ['runner/commands/run.js', 'runner/commands/commands.js', 'runner/histories/standard-input.js'],
  'runner/runs': ['runner/runs/simulate-case.js'],
  'src/node': ['src/node'],
  'runner/testing': ['runner/cases/project-parts.js', 'runner/spec-checking/own-spec.js', 'runner/entries/library.js'],
};
/** Modules that commands begin with. They import the groups themselves, in place of the files that were left behind. */
const ENTRIES = [
  'runner/cases/project-catalogue.js',
  'runner/commands/command-line.js',
  'runner/runs/run-worker.js',
  'runner/entries/index.js',
];

const CATALOGUE = 'scenarios/kelpie-catalogue.js';
const COPIED_TO_CATALOGUE = [CATALOGUE, 'scenarios', 'specs', 'src/kelpie'];
/** Replayed counterexamples put parts of the copy into the runtime itself, and both ask for the class of an error. */
const NEVER_COPIED = 'src/kelpie/errors.js';
/** Where it is code, and not the text for a compiler. */
const OWN_ADDRESS = /import\.meta\.url(?=\))/g;
/** The namespace of modules that only pass on names of a group. Vite does not look for sources that begin with it. */
const FORWARDED = 'virtual';

const slashed = (path) => path.replaceAll(sep, '/');
const isIn = (path, places) => places.some((place) => path === place || path.startsWith(`${place}/`));
const addressOf = (path, from) => `./${posix.relative(posix.dirname(from), path)}`;
const pathOf = (address, from) => posix.join(posix.dirname(from), address);
const exportLine = (pairs, address) => `export { ${pairs.map((pair) => pair.join(' as ')).join(', ')} } from '${address}';\n`;

/** For each module that is joined: its `joined.js`, and its exports as pairs of the name there and its own. */
async function joinedModules(built) {
  const paths = readdirSync(built, { recursive: true })
    .map(slashed)
    .filter((path) => path.endsWith('.js') && !path.includes('/assets/'))
    .sort((a, b) => (a < b ? -1 : 1));
  const options = { entryPoints: paths, absWorkingDir: built, outdir: 'unwritten', outbase: '.', format: 'esm', write: false };
  const { outputs } = (await build({ ...options, metafile: true })).metafile;
  const exportsOf = (path) => {
    const passedOn = [...readFileSync(join(built, path), 'utf8').matchAll(/^export \* from '(.*)';$/gm)];
    return [...outputs[`unwritten/${path}`].exports, ...passedOn.flatMap(([, from]) => exportsOf(pathOf(from, path)))];
  };
  const joined = new Map();
  const take = (path, file) => {
    if (joined.has(path) || /^src\/kelpie\/(?!events\/)/.test(path)) return;
    joined.set(path, { file, pairs: exportsOf(path).map((name) => [`${name}$${joined.size}`, name]) });
    for (const one of outputs[`unwritten/${path}`].imports) {
      if (one.kind === 'import-statement' && one.path.startsWith('.')) take(pathOf(one.path, path), file);
    }
  };
  for (const [folder, places] of Object.entries(GROUPS)) {
    for (const path of paths) if (isIn(path, places) && !/\/(?:fixtures|contract)\//.test(path)) take(path, `${folder}/joined.js`);
  }
  return joined;
}

/** A module that has moved keeps its own address, from which it finds other files. */
function keepingAddresses(built, outfile) {
  return (bundler) =>
    bundler.onLoad({ filter: /./, namespace: 'file' }, ({ path }) => {
      const text = readFileSync(path, 'utf8');
      const own = slashed(relative(built, path));
      const contents = text.replaceAll(OWN_ADDRESS, `new URL('${addressOf(own, outfile)}', import.meta.url).href`);
      return own === outfile || contents === text ? undefined : { contents };
    });
}

/** Bundles the modules that `contains` accepts. Imports of the others lead to their `joined.js`, or to themselves. */
async function bundle(built, joined, outfile, entry, contains) {
  const others = (bundler) => {
    bundler.onResolve({ filter: /^\./ }, ({ path: asked, resolveDir, namespace, kind }) => {
      if (namespace === FORWARDED) return { path: asked, external: true };
      const path = slashed(relative(built, join(resolveDir, asked)));
      const isStatic = kind !== 'dynamic-import';
      if (isStatic && contains(path)) return undefined;
      return isStatic && joined.has(path) ? { path, namespace: FORWARDED } : { path: addressOf(path, outfile), external: true };
    });
    bundler.onLoad({ filter: /./, namespace: FORWARDED }, ({ path }) => {
      const { file, pairs } = joined.get(path);
      return { contents: exportLine(pairs, addressOf(file, outfile)) };
    });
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
    plugins: [
      { name: 'others', setup: others },
      { name: 'addresses', setup: keepingAddresses(built, outfile) },
    ],
  });
}

/** @param built the folder with the compiled code */
export async function joinModules(built) {
  const joined = await joinedModules(built);
  const isCopied = (path) => path !== NEVER_COPIED && !joined.has(path) && isIn(path, COPIED_TO_CATALOGUE);
  await bundle(built, joined, CATALOGUE, { entryPoints: [CATALOGUE] }, isCopied);
  for (const entry of ENTRIES) await bundle(built, joined, entry, { entryPoints: [entry] }, (path) => path === entry);
  for (const outfile of Object.keys(GROUPS).map((folder) => `${folder}/joined.js`)) {
    const members = new Map([...joined].filter(([, { file }]) => file === outfile));
    const lines = [...members].map(([path, { pairs }]) =>
      exportLine(
        pairs.map((pair) => pair.toReversed()),
        `./${path}`,
      ),
    );
    await bundle(built, joined, outfile, { stdin: { contents: lines.join(''), resolveDir: built } }, (path) => members.has(path));
    for (const [path, { pairs }] of members) {
      writeFileSync(join(built, path), exportLine(pairs, addressOf(outfile, path)));
      rmSync(join(built, `${path}.map`));
    }
  }
}
