/** Selects the tests of a release that use the package as its users do: through its entries and commands, and through nothing else. */
import { importsOf, type SourceFile } from '../imports.js';

/** What tests and examples bring with them. All other source is the product. */
const SUPPORT = /^examples\/|\/fixtures\/|\.sim\.ts$/;
const USES_THE_BUILD = /^examples\/|\.command\.test\.ts$/;
/** Benchmarks and tools build the checkout, and the samples of earlier releases run in their current form. */
const NOT_OF_THE_PACKAGE = /^(?:bench|tools|runner\/compatibility)\//;
/** The helpers that load or compile a module of the product by its path. */
const LOADS_INTERNALS = /\b(?:built|compile)\(|\bbuiltIn\b/;

const loadedBy = (file: SourceFile): readonly string[] =>
  importsOf(file).flatMap(({ target, typesOnly }) => (target === undefined || typesOnly ? [] : [target]));

/** The file itself, and the support that it loads, directly or through other support. */
export function supportOf(path: string, files: ReadonlyMap<string, SourceFile>, seen = new Set<string>()): readonly SourceFile[] {
  const file = files.get(path);
  if (file === undefined || seen.has(path)) return [];
  seen.add(path);
  return [file, ...loadedBy(file).flatMap((target) => (SUPPORT.test(target) ? supportOf(target, files, seen) : []))];
}

/** The built file of each entry in the text of a `package.json`, by its source file. */
export function entriesIn(manifest: string): ReadonlyMap<string, string> {
  const { exports } = JSON.parse(manifest) as { readonly exports: Readonly<Record<string, { readonly default?: string }>> };
  const built = Object.values(exports).flatMap((entry) => entry.default ?? []);
  return new Map(built.map((path) => [path.replace(/^\.\/dist\/(.*)\.js$/, '$1.ts'), path]));
}

/** @param entries the source files of the package's entries */
export function publicTests(sources: readonly SourceFile[], entries: readonly string[]): readonly string[] {
  const files = new Map(sources.map((file) => [file.path, file]));
  const isPublic = ({ path, text }: SourceFile): boolean => {
    if (!path.endsWith('.test.ts') || NOT_OF_THE_PACKAGE.test(path) || LOADS_INTERNALS.test(text)) return false;
    const product = supportOf(path, files)
      .flatMap(loadedBy)
      .filter((target) => !SUPPORT.test(target));
    return product.every((one) => entries.includes(one)) && (product.length > 0 || USES_THE_BUILD.test(path));
  };
  return sources.filter(isPublic).map(({ path }) => path);
}
