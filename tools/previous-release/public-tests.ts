/** Selects the tests of a release that use the package as its users do: through its entries and commands, and through nothing else. */
import { importsOf, type SourceFile } from '../imports.js';

/** What tests and examples bring with them. All other source is the product. */
const SUPPORT = /^examples\/|\/fixtures\/|\.sim\.ts$/;
const USES_THE_BUILD = /^examples\/|\.command\.test\.ts$/;
/** Benchmarks and tools build the checkout, and the samples of earlier releases run in their current form. */
const NOT_OF_THE_PACKAGE = /^(?:bench|tools|runner\/compatibility)\//;
/** The helpers that load or compile a module of the product by its path. */
const LOADS_INTERNALS = /\b(?:built|compile)\(|\bbuiltIn\b/;

/** The source files of the product that a file loads, directly or through support. */
function productOf(path: string, files: ReadonlyMap<string, SourceFile>, seen = new Set<string>()): readonly string[] {
  const file = files.get(path);
  if (file === undefined || seen.has(path)) return [];
  seen.add(path);
  return importsOf(file).flatMap(({ target, typesOnly }) => {
    if (target === undefined || typesOnly) return [];
    return SUPPORT.test(target) ? productOf(target, files, seen) : [target];
  });
}

/** @param entries the source files of the package's entries */
export function publicTests(sources: readonly SourceFile[], entries: readonly string[]): readonly string[] {
  const files = new Map(sources.map((file) => [file.path, file]));
  const isPublic = ({ path, text }: SourceFile): boolean => {
    if (!path.endsWith('.test.ts') || NOT_OF_THE_PACKAGE.test(path) || LOADS_INTERNALS.test(text)) return false;
    const product = productOf(path, files);
    return product.every((one) => entries.includes(one)) && (product.length > 0 || USES_THE_BUILD.test(path));
  };
  return sources.filter(isPublic).map(({ path }) => path);
}
