/** An entry module may put a prefix before all routes, which the app of the tests lacks. The source gives candidates, and the simulator decides. */

const PATH = String.raw`['"\x60](/?[\w-]+(?:/[\w.-]+)*)/?['"\x60]`;
const DECLARED = new RegExp(String.raw`prefix\w*\s*[(=:](?:[^'"\x60\n]*(?:\|\||\?\?))?\s*${PATH}`, 'gi');
const MOUNTED = new RegExp(String.raw`\.(?:use|route|mount|basePath)\(\s*${PATH}`, 'g');
const VERSION = /defaultVersion:\s*\[?\s*['"](\w+)/;
/** Each costs a start of the app. */
const CANDIDATES_MAX = 3;

/** The likeliest first. @param sources the texts of the app's modules, that of the entry first */
export function prefixesIn([entry = '', ...others]: readonly string[]): readonly string[] {
  const found = [...entry.matchAll(DECLARED), ...others.join('\n').matchAll(DECLARED), ...entry.matchAll(MOUNTED)];
  const paths = found.map(([, path = '']) => path.replace(/^\/?/, '/'));
  // NestJS puts the version after the prefix.
  const versioned = entry.includes('enableVersioning(') ? [`${paths[0] ?? ''}/v${VERSION.exec(entry)?.[1] ?? 1}`] : [];
  return [...new Set([...versioned, ...paths])].slice(0, CANDIDATES_MAX);
}
