/** One file of a program, compiled to a function. It has no state of any process, so a thread compiles it once. */
import { basename } from 'node:path';
import { compileFunction } from 'node:vm';
import { buildMapOf, plainMapOf } from './build-map.js';
import type { Declarations } from './declarations.js';
import { mayImport } from './hidden-imports.js';
import { compileMapped } from './mapped-function.js';
import { aliasesIn } from './metadata-aliases.js';
import { commonJsText, esModuleText, hasModuleSyntax, type Links, type ModuleText } from './module-text.js';
import { isPackaged, isTyped } from './resolution.js';
import type { TransformCache } from './transform-cache.js';
import { type CompilerOptions, compilesToCommonJs, hasMetadata, hasStrictNull, inlineMap, joinedMaps, toJavaScript } from './typescript.js';

type ModuleFunction = (...scope: readonly unknown[]) => (...parameters: readonly unknown[]) => unknown;

export interface ModuleFile {
  /** As the program sees it. */
  readonly path: string;
  readonly source: string;
  /** Takes the scope of a process, and returns the function of the module. */
  readonly instantiate: ModuleFunction;
  /** Undefined for CommonJS. */
  readonly links: Links | undefined;
  /** JavaScript of a CommonJS file, in which the names of its exports are found. */
  readonly commonJs: string | undefined;
  /** Why Node rejects the syntax of a JavaScript file that a compiler has made loadable. */
  readonly syntaxError?: string;
}

export interface Surroundings {
  readonly real: string;
  /** Whether the source is that of the real file, and not what a hook of the program has made of it. */
  readonly isOriginal: boolean;
  /** The `type` of the nearest package.json. */
  readonly packageType: unknown;
  compilerOptions(): CompilerOptions;
  readonly declarations: Declarations;
  readonly cache: TransformCache;
}

interface Transformed extends Omit<ModuleText, 'map'> {
  /** From `text` to the source. Files of packages have none, unless they are TypeScript. */
  readonly map?: string;
  /** The JavaScript, if it differs from the source. */
  readonly code?: string;
}

const unmapped = ({ map: _map, ...text }: ModuleText): Transformed => text;

/** @param compiled the map of the compiler, if the module was not written in JavaScript */
function mapped(text: ModuleText, compiled?: string): Transformed {
  const map = compiled === undefined ? text.map() : joinedMaps([text.map(), compiled]);
  return { ...text, map };
}

function transform(
  source: string,
  { real, isOriginal, packageType, compilerOptions, declarations, cache }: Surroundings,
  needsCompiler: boolean,
): Transformed {
  const letter = /\.([cm])[jt]s$/.exec(real)?.[1];
  const type = letter === undefined ? packageType : letter === 'm' ? 'module' : 'commonjs';
  const isOwn = !isPackaged(real);
  const mayBeModule = type === 'module' || (type !== 'commonjs' && /\b(?:import|export|await)\b/.test(source));
  if (!needsCompiler && !isOwn && !mayBeModule && !mayImport(source)) return unmapped(commonJsText(real, source));
  const options = needsCompiler ? compilerOptions() : {};
  const aliases = hasMetadata(source, options) ? aliasesIn(real, source, declarations, hasStrictNull(options)) : [];
  const built = isOwn && isOriginal && !needsCompiler ? buildMapOf(real, source) : undefined;
  return cache.get(
    [basename(real), String(type), String(isOwn), JSON.stringify([options, aliases, built, needsCompiler]), source],
    (): Transformed => {
      if (needsCompiler) {
        const isCommonJs = type === 'commonjs' || (type !== 'module' && compilesToCommonJs(options));
        const { code, map } = toJavaScript(real, source, options, isCommonJs, aliases);
        const isModule = type === 'module' || hasModuleSyntax(real, code);
        return isModule ? mapped(esModuleText(real, code), map) : { ...mapped(commonJsText(real, code), map), code };
      }
      const isModule = type === 'module' || (mayBeModule && hasModuleSyntax(real, source));
      const text = isModule ? esModuleText(real, source) : commonJsText(real, source);
      return isOwn ? mapped(text, built && plainMapOf(built, real)) : unmapped(text);
    },
  );
}

/**
 * A file with a source map gets a name of its own. Coverage tools would otherwise take the offsets in our text for those in theirs, and report
 * wrong lines. `runner/coverage/` translates them.
 */
function compile({ real, isOriginal }: Surroundings, { text, map }: Transformed): ModuleFunction {
  try {
    if (map !== undefined) return compileMapped(`${real}.loaded.js`, text, inlineMap(map), isOriginal) as ModuleFunction;
    return (compileFunction(`return(${text})`, [], { filename: real }) as () => ModuleFunction)();
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    // V8 names the line in the stack only.
    throw new SyntaxError(`${real}:${/:(\d+)\n/.exec(error.stack ?? '')?.[1] ?? 1}: ${error.message}`);
  }
}

/** Throws SyntaxError with file and line. Reads the real disk, so call it while `loading`. */
export function moduleFile(path: string, source: string, surroundings: Surroundings): ModuleFile {
  const { real, isOriginal } = surroundings;
  try {
    return compiledFile(path, source, surroundings, isTyped(real) || real.endsWith('.jsx'));
  } catch (error) {
    if (!(error instanceof SyntaxError) || !isOriginal || !/\.[cm]?js$/.test(real)) throw error;
    // A bundler also accepts decorators, `using`, and `import` in a CommonJS file.
    try {
      return { ...compiledFile(path, source, surroundings, true), syntaxError: error.message.replace(`${real}:`, 'line ') };
    } catch {
      throw error;
    }
  }
}

function compiledFile(path: string, source: string, surroundings: Surroundings, needsCompiler: boolean): ModuleFile {
  const transformed = transform(source, surroundings, needsCompiler);
  const { links, code = source } = transformed;
  return { path, source, instantiate: compile(surroundings, transformed), links, commonJs: links === undefined ? code : undefined };
}
