/** The libraries of the loader. Each is loaded on first use: a simulation without entry modules needs none, and a warm cache few. */
import { createRequire } from 'node:module';
import { messageOf } from '../../core/values.js';
import { refuseInstallation } from '../broken-installation.js';

interface Libraries {
  '@jridgewell/remapping': typeof import('@jridgewell/remapping').default;
  '@jridgewell/trace-mapping': typeof import('@jridgewell/trace-mapping');
  'cjs-module-lexer': typeof import('cjs-module-lexer');
  esbuild: typeof import('esbuild');
  'get-tsconfig': typeof import('get-tsconfig');
  'magic-string': typeof import('magic-string').default;
  'oxc-parser': typeof import('oxc-parser');
  'oxc-resolver': typeof import('oxc-resolver');
  'oxc-transform': typeof import('oxc-transform');
}

const require = createRequire(import.meta.url);

const LOADERS: { readonly [Name in keyof Libraries]: () => unknown } = {
  '@jridgewell/remapping': () => require('@jridgewell/remapping'),
  '@jridgewell/trace-mapping': () => require('@jridgewell/trace-mapping'),
  'cjs-module-lexer': () => require('cjs-module-lexer'),
  esbuild: () => require('esbuild'),
  'get-tsconfig': () => require('get-tsconfig'),
  'magic-string': () => (require('magic-string') as typeof import('magic-string')).default,
  'oxc-parser': () => require('oxc-parser'),
  'oxc-resolver': () => require('oxc-resolver'),
  'oxc-transform': () => require('oxc-transform'),
};

/** Reads the real disk, so call it while `loading`. Throws UsageError if the library or its binary is not installed. */
export function library<Name extends keyof Libraries>(name: Name): Libraries[Name] {
  try {
    return LOADERS[name]() as Libraries[Name];
  } catch (error) {
    return refuseLibrary(name, error);
  }
}

/** esbuild looks for its binary only when it is first called. */
export function refuseLibrary(name: keyof Libraries, error: unknown): never {
  const [reason] = messageOf(error)
    .trim()
    .split(/\.?\n|\. /);
  return refuseInstallation(
    `programs are loaded with ${name}, whose binary for this platform is missing or damaged (${reason}); remove node_modules, and install again without --omit=optional`,
  );
}
