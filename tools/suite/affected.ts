/** What `.ci/run --since` may leave out. It follows from the import rules: Kelpie and `races` import nothing from each other. */
import type { TestFile } from './tiers.js';

export type Product = 'kelpie' | 'races';

const KELPIE = /^(?:src\/kelpie|invariants|specs|scenarios|runner\/actor-simulation)\//;
/** With the servers, on which it runs services. */
const RACES = /^(?:src\/races|src\/servers|runner\/races)\//;
const DOCUMENT = /^docs\/|\.md$/;

/** These tests read documents, and the sources of all products. */
const TOOLS = /^tools\//;
/** Commands run Kelpie by default, so their tests need not name it. */
const RUNS_COMMANDS = /^runner\/(?!races\/)/;
const NAMES_KELPIE = /\b(?:kelpie|invariants|specs|scenarios)\/|kelpie-dst\/(?:kelpie|invariants)/;
const NAMES_RACES = /races|servers\/|postgres|redis|mysql|mongo|aws|smtp/i;

/** The products that the changed paths belong to. Undefined if one belongs to the framework, on which everything depends. */
export function changedProducts(paths: readonly string[]): ReadonlySet<Product> | undefined {
  const products = new Set<Product>();
  for (const path of paths) {
    if (KELPIE.test(path)) products.add('kelpie');
    else if (RACES.test(path)) products.add('races');
    else if (!DOCUMENT.test(path)) return undefined;
  }
  return products;
}

/** A test can be affected if it lies in a changed product, or names one. */
export function canAffect(products: readonly string[], { path, source }: TestFile): boolean {
  if (TOOLS.test(path) || source.includes('README.md')) return true;
  const usesKelpie = KELPIE.test(path) || RUNS_COMMANDS.test(path) || NAMES_KELPIE.test(source);
  const usesRaces = RACES.test(path) || path.startsWith('examples/') || NAMES_RACES.test(source);
  return (products.includes('kelpie') && usesKelpie) || (products.includes('races') && usesRaces);
}
