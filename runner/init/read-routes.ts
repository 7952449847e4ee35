/** The routes of a service, as far as its text shows: those of Express, Fastify, Koa, Hono and NestJS, in any file that its entry imports. */
import { type ProjectSource, sourcesOfProgram } from './project-sources.js';

const METHOD = '(get|post|put|patch|delete)';
const PATH = String.raw`['"\x60](/[\w\-/:.]*)['"\x60]`;
/** `router.post('/notes', handler)`. A client awaits or returns its call, and a map takes no second argument. */
const CALL = new RegExp(String.raw`(?<!\b(?:await|return) [\w.]+)\.${METHOD}(?:<[^(]*>)?\(\s*${PATH}\s*,`, 'g');
/** `router.route('/notes').get(list).post(add)`, up to the end of the statement. */
const CHAIN = new RegExp(String.raw`\.route\(\s*${PATH}\s*\)([^;]*?)(?=;|\.route\(|$)`, 'g');
const LINK = new RegExp(String.raw`(?:^|\))\s*\.${METHOD}\(`, 'g');
/** `fastify.route({ method: 'POST', url: '/notes' })`, in either order. */
const OBJECT = /\{[^{}]*\bmethod:\s*['"](GET|POST|PUT|PATCH|DELETE)['"][^{}]*/g;
const URL_FIELD = new RegExp(String.raw`\b(?:url|path):\s*${PATH}`);
const DECORATOR = /@(Controller|Get|Post|Put|Patch|Delete)\(\s*(?:['"]([\w\-/:.]*)['"])?/g;
/** `app.use('/api', notes)`, `app.route('/api', notes)`, `{ path: '/api', route: notes }` and `register(notes, { prefix: '/api' })`. */
const MOUNTS = [
  /(?:\.(?:use|route)\(|\bpath:)\s*['"`](?<path>\/[\w\-/:.]*)['"`]\s*,(?<mounted>[^;{}]*?)(?=[;}]|\.use\(|\.route\(|$)/g,
  /\.register\((?<mounted>[^;{}]*),\s*\{[^{}]*\bprefix:\s*['"`](?<path>\/[\w\-/:.]*)['"`]/g,
];
const OWN_PREFIX = new RegExp(String.raw`Router\(\s*\{\s*prefix:\s*${PATH}|\.basePath\(\s*${PATH}`);
const BINDING = /\bimport\s+([^;'"]+?)\s+from\s*['"]([^'"]+)['"]|\b(?:const|let|var)\s+([^;=]+?)\s*=\s*require\(\s*['"]([^'"]+)['"]/g;

export type Route = readonly [method: string, path: string];

const joined = (...parts: readonly string[]): string =>
  `/${parts
    .flatMap((part) => part.split('/'))
    .filter(Boolean)
    .join('/')}`;

function decoratedIn(text: string): readonly Route[] {
  let controller = '';
  return [...text.matchAll(DECORATOR)].flatMap(([, name = '', path = '']): readonly Route[] => {
    if (name !== 'Controller') return [[name, joined(controller, path)]];
    controller = path;
    return [];
  });
}

function routesIn(text: string): readonly Route[] {
  const calls = [...text.matchAll(CALL)].map(([, method = '', path = '']): Route => [method, path]);
  const chains = [...text.matchAll(CHAIN)].flatMap(([, path = '', links = '']) =>
    [...links.matchAll(LINK)].map(([, method = '']): Route => [method, path]),
  );
  const objects = [...text.matchAll(OBJECT)].flatMap(([fields, method = '']): readonly Route[] => {
    const path = URL_FIELD.exec(fields)?.[1];
    return path === undefined ? [] : [[method, path]];
  });
  return [...calls, ...chains, ...objects, ...decoratedIn(text)];
}

/** By imported file: the path below which this source mounts it. */
function mountsIn({ text, imports }: ProjectSource): ReadonlyMap<string, string> {
  const specifiers = new Map([...imports.keys()].map((specifier) => [specifier, specifier]));
  for (const [, imported, from, required, of] of text.matchAll(BINDING))
    for (const name of (imported ?? required ?? '').split(/[^\w$]+/)) specifiers.set(name, from ?? of ?? '');
  const mounts = new Map<string, string>();
  for (const { groups: { path = '', mounted = '' } = {} } of MOUNTS.flatMap((pattern) => [...text.matchAll(pattern)])) {
    for (const [word] of mounted.matchAll(/(?<=['"])\.[^'"]*|[\w$]+/g)) {
      const file = imports.get(specifiers.get(word) ?? '');
      if (file !== undefined && !mounts.has(file)) mounts.set(file, path);
    }
  }
  return mounts;
}

/** Each once, with its method in upper case. */
export function routesOf(entry: string, project: string): readonly Route[] {
  const prefixes = new Map<string, string>();
  const routes = new Map<string, Route>();
  for (const [file, source] of sourcesOfProgram(entry, project)) {
    const [, ofRouter, ofBase] = OWN_PREFIX.exec(source.text) ?? [];
    const prefix = joined(prefixes.get(file) ?? '', ofRouter ?? ofBase ?? '');
    const mounts = mountsIn(source);
    for (const imported of source.imports.values())
      if (mounts.has(imported) || !prefixes.has(imported)) prefixes.set(imported, joined(prefix, mounts.get(imported) ?? ''));
    for (const [method, path] of routesIn(source.text)) {
      const route: Route = [method.toUpperCase(), joined(prefix, path)];
      routes.set(route.join(' '), route);
    }
  }
  return [...routes.values()];
}
