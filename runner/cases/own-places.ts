/** Gives each file of a bundle its own `import.meta.url`, `__dirname` and the like, so that it finds the files beside it. */
import { readFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Plugin } from 'esbuild';

const STRICT = /^(?:\s|\/\/.*\n|\/\*[\s\S]*?\*\/)*(['"])use strict\1/;
const USES_PLACE = /__dirname|__filename|import\.meta\b/;
/** esbuild replaces only the names that a file does not declare itself. */
const VARIABLES = {
  'import.meta.url': 'ownUrl$',
  'import.meta.filename': 'ownFile$',
  'import.meta.dirname': 'ownDirectory$',
  __filename: 'ownFile$',
  __dirname: 'ownDirectory$',
} as const;

export const ownPlaces: Plugin = {
  name: 'own-places',
  setup(build) {
    build.initialOptions.define = { ...build.initialOptions.define, ...VARIABLES };
    build.onLoad({ filter: /\.[cm]?[jt]sx?$/, namespace: 'file' }, async ({ path }) => {
      const text = (await readFile(path, 'utf8')).replace(/^#!.*/, '');
      if (!USES_PLACE.test(text)) return undefined;
      const places = Object.entries({ ownUrl$: pathToFileURL(path).href, ownFile$: path, ownDirectory$: dirname(path) });
      const directive = STRICT.test(text) ? "'use strict'; " : '';
      // On the first line, so that the others keep their numbers.
      const place = `${directive}var ${places.map(([name, value]) => `${name} = ${JSON.stringify(value)}`).join(', ')}; `;
      return { contents: place + text, loader: 'default' };
    });
  },
};
