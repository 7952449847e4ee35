/** Turns TypeScript and JSX into JavaScript, as the project's tsconfig.json says. esbuild does that, except for the metadata of decorators. */
import { basename, extname } from 'node:path';
import type { BuildFailure, Loader, TransformOptions } from 'esbuild';
import type { TsConfigJson } from 'get-tsconfig';
import { library, refuseLibrary } from './libraries.js';
import type { Replacement } from './metadata-aliases.js';
import { UsageError } from '../../core/usage-error.js';

export type CompilerOptions = TsConfigJson.CompilerOptions;

export interface JavaScript {
  readonly code: string;
  /** A source map in JSON. */
  readonly map: string;
}

const DECORATOR = /(?:^|[\s(,{;}])@[\w$(]/;
const TOP_LEVEL_AWAIT = /^Top-level await is currently not supported/;
const COMMONJS_SETTINGS = /^(?:commonjs|node\d+|nodenext)$/i;
/** Since this edition, class fields are defined instead of assigned. */
const DEFINES_FIELDS = /^es(?:202[2-9]|20[3-9]\d|next)$/i;
/** The start of the function with which esbuild makes a namespace of what `require` returns. It has no source mappings. */
const TO_NAMESPACE = 'var __toESM = (mod, isNodeMode, target) => ';
const CALLABLE_NAMESPACE = `typeof mod === 'function' && !mod.__esModule ? new Proxy(mod, { get: (own, key) => (key === 'default' ? own : own[key]) }) : `;
/** How esbuild defines the exports of CommonJS. Read too early in a cycle, they would throw, where those of tsc are undefined. */
const EXPORT = '__defProp(target, name, { get: all[name], enumerable: true });';
const LENIENT_EXPORT =
  '__defProp(target, name, { get: ((get) => () => { try { return get(); } catch {} })(all[name]), enumerable: true });';

export const inlineMap = (map: string): string =>
  `//# sourceMappingURL=data:application/json;base64,${Buffer.from(map).toString('base64')}`;

/** @param maps the map of the last transform first */
export const joinedMaps = (maps: readonly string[]): string => library('@jridgewell/remapping')([...maps], () => null, true).toString();

/** Whether the compiler writes CommonJS for a file of a package that has no `"type": "module"`. */
export const compilesToCommonJs = ({ module }: CompilerOptions): boolean => COMMONJS_SETTINGS.test(module ?? '');

/**
 * Without `esModuleInterop`, tsc compiles `import * as cookieParser` to `require`, and programs call the result. Default imports keep working,
 * since other compilers ignore the option.
 */
const withCallableNamespaces = (code: string, { esModuleInterop, module }: CompilerOptions): string =>
  (esModuleInterop ?? module?.toLowerCase() !== 'commonjs') ? code : code.replace(TO_NAMESPACE, TO_NAMESPACE + CALLABLE_NAMESPACE);

export const hasMetadata = (source: string, options: CompilerOptions): boolean =>
  options.experimentalDecorators === true && options.emitDecoratorMetadata === true && DECORATOR.test(source);

export const hasStrictNull = (options: CompilerOptions): boolean => options.strictNullChecks ?? options.strict ?? false;

function withMetadata(path: string, source: string, options: CompilerOptions, aliases: readonly Replacement[]): string | undefined {
  const text = new (library('magic-string'))(source);
  for (const alias of aliases) text.update(...alias);
  const assignsFields = !(options.useDefineForClassFields ?? DEFINES_FIELDS.test(options.target ?? 'esnext'));
  const { code, map, errors } = library('oxc-transform').transformSync(basename(path), text.toString(), {
    sourcemap: true,
    jsx: 'preserve',
    helpers: { mode: 'External' as never },
    assumptions: { setPublicClassFields: assignsFields },
    typescript: { onlyRemoveTypeImports: options.verbatimModuleSyntax === true, removeClassFieldsWithoutInitializer: assignsFields },
    decorator: { legacy: true, emitDecoratorMetadata: true, strictNullChecks: hasStrictNull(options) },
  });
  // esbuild then reports the error, with its line.
  if (errors.length > 0) return undefined;
  const maps = [JSON.stringify(map), text.generateMap({ source: basename(path), hires: true }).toString()];
  return `${code}\n${inlineMap(joinedMaps(maps))}`;
}

/**
 * Throws SyntaxError with file and line.
 * @param isCommonJs whether imports become `require`. A file with top-level await or `import.meta` stays an ES module.
 */
export function toJavaScript(
  path: string,
  source: string,
  options: CompilerOptions,
  isCommonJs: boolean,
  aliases: readonly Replacement[],
): JavaScript {
  const decorated = hasMetadata(source, options) ? withMetadata(path, source, options, aliases) : undefined;
  const hasMarkup = path.endsWith('x');
  const loader = decorated === undefined ? extname(path).replace(/^\.[cm]?/, '') : hasMarkup ? 'jsx' : 'js';
  const settings: TransformOptions = {
    loader: loader as Loader,
    sourcefile: basename(path),
    sourcemap: 'external',
    sourcesContent: false,
    platform: 'node',
    // The oldest version that is supported, so that a program is the same on all.
    target: 'node26',
    // Frameworks take names of tables and routes from classes.
    keepNames: true,
    logLevel: 'silent',
    tsconfigRaw: JSON.stringify({ compilerOptions: options }),
    ...(isCommonJs && !/\bimport\.meta\b/.test(source) ? { format: 'cjs' } : {}),
  };
  try {
    const { code, map } = library('esbuild').transformSync(decorated ?? source, settings);
    return { code: withCallableNamespaces(code.replace(EXPORT, LENIENT_EXPORT), options), map };
  } catch (error) {
    const [first] = (error as Partial<BuildFailure>).errors ?? [];
    if (first === undefined) throw error instanceof UsageError ? error : refuseLibrary('esbuild', error);
    if (isCommonJs && TOP_LEVEL_AWAIT.test(first.text)) return toJavaScript(path, source, options, false, aliases);
    throw new SyntaxError(`${path}:${first.location?.line ?? 1}:${(first.location?.column ?? 0) + 1}: ${first.text}`);
  }
}
