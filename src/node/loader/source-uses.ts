/** How a module uses what Node and bundlers give it differently. That tells for which of them it was written. */
import type { Node } from 'oxc-parser';
import { library } from './libraries.js';

/** Stands for a call among the names of properties. */
const CALL = '()';
const COMMONJS_NAME = /(?<![\w$.])(?:require\s*[(.]|__dirname\b|__filename\b)/;
const COMMONJS_NAMES = ['require', '__dirname', '__filename'];

/** A node, and the node and field that contain it. */
interface Place {
  readonly node: Node;
  readonly parent: Node;
  readonly field: string;
  readonly isInTry: boolean;
}

function placesIn(path: string, source: string): readonly Place[] {
  const { parseSync, visitorKeys } = library('oxc-parser');
  const { program } = parseSync(path, source, { sourceType: 'module', preserveParens: false });
  const places: Place[] = [{ node: program, parent: program, field: '', isInTry: false }];
  for (const { node: parent, isInTry } of places) {
    for (const field of visitorKeys[parent.type] ?? []) {
      const children = [Reflect.get(parent, field) ?? []].flat() as readonly (Node | null)[];
      for (const node of children) if (node !== null) places.push({ node, parent, field, isInTry: isInTry || field === 'block' });
    }
  }
  return places;
}

const nameOf = (node: Node): string | undefined => (node.type === 'Identifier' ? node.name : undefined);

/** The variable that a node binds to the default export of `specifier`, or to that of a dynamic import. */
function defaultVariable({ node, parent }: Place, specifier: string): string | undefined {
  if (node.type === 'Property' && parent.type === 'ObjectPattern') return nameOf(node.key) === 'default' ? nameOf(node.value) : undefined;
  if (parent.type !== 'ImportDeclaration' || parent.source.value !== specifier) return undefined;
  const isDefault = node.type === 'ImportDefaultSpecifier' || (node.type === 'ImportSpecifier' && nameOf(node.imported) === 'default');
  return isDefault ? node.local.name : undefined;
}

function usesAt({ parent, field }: Place): readonly (string | undefined)[] {
  if (['callee', 'superClass', 'tag'].includes(field)) return [CALL];
  if (parent.type === 'MemberExpression' && field === 'object') return [nameOf(parent.property)];
  if (parent.type !== 'VariableDeclarator' || parent.id.type !== 'ObjectPattern') return [];
  return parent.id.properties.map((one) => (one.type === 'Property' ? nameOf(one.key) : undefined));
}

const withoutCast = (node: Node): Node =>
  node.type === 'TSAsExpression' || node.type === 'TSNonNullExpression' ? withoutCast(node.expression) : node;

/** The properties that a module reads of the default export of `specifier`, and whether it calls it. */
export function defaultUses(path: string, source: string, specifier: string): readonly string[] {
  const places = placesIn(path, source);
  const variables = new Set(places.flatMap((place) => defaultVariable(place, specifier) ?? []));
  const isDefault = (node: Node): boolean =>
    node.type === 'MemberExpression' ? nameOf(node.property) === 'default' : node.type === 'Identifier' && variables.has(node.name);
  const uses = places.filter(({ node }) => isDefault(withoutCast(node))).flatMap(usesAt);
  return [...new Set(uses)].filter((use) => use !== undefined);
}

/**
 * For CommonJS that was compiled from `export default`, Node imports all exports as the default, and bundlers `exports.default`. The one that
 * fits the importer's uses wins. Where they do not tell, TypeScript gets that of bundlers.
 */
export function wantsInnerDefault(uses: readonly string[], exports: { readonly default?: unknown }, isTyped: boolean): boolean {
  const serves = (value: unknown, use: string): boolean => (use === CALL ? typeof value === 'function' : use in Object(value));
  const needs = (value: unknown, other: unknown): boolean => uses.some((use) => serves(value, use) && !serves(other, use));
  return !needs(exports, exports.default) && (isTyped || needs(exports.default, exports));
}

/** The variables of CommonJS that an ES module relies on: it uses them outside of `try`, and neither declares nor tests them. */
export function commonJsVariables(path: string, source: string): readonly string[] {
  if (!COMMONJS_NAME.test(source)) return [];
  const places = placesIn(path, source);
  const inPatterns = new Set(places.filter(({ parent }) => parent.type === 'ObjectPattern').map(({ node }) => node));
  const isHandled = ({ parent, field }: Place): boolean =>
    ['id', 'local', 'params'].includes(field) ||
    parent.type === 'UnaryExpression' ||
    parent.type.endsWith('Pattern') ||
    inPatterns.has(parent);
  const isUse = ({ field, isInTry }: Place): boolean => !isInTry && !['property', 'key', 'imported', 'exported'].includes(field);
  return COMMONJS_NAMES.filter((name) => {
    const mentions = places.filter(({ node }) => nameOf(node) === name);
    return mentions.some(isUse) && !mentions.some(isHandled);
  });
}

/** The specifier, if the node loads a module. */
function loadedBy(node: Node): Node | undefined {
  if (node.type === 'CallExpression') return nameOf(node.callee) === 'require' ? node.arguments[0] : undefined;
  if (node.type === 'TSExternalModuleReference') return node.expression;
  return 'source' in node ? (node.source ?? undefined) : undefined;
}

const isLoop = (node: Node): boolean =>
  node.type === 'CallExpression' &&
  node.callee.type === 'MemberExpression' &&
  ['forEach', 'map'].includes(nameOf(node.callee.property) ?? '');

/** Whether an error within the node may end elsewhere than at the module's top level. Any caller of a function may catch it. */
function mayCatch({ node, parent, field }: Place): boolean {
  if (node.type === 'ImportExpression') return parent.type !== 'AwaitExpression';
  if ('async' in node) return node.async || !isLoop(parent);
  return field === 'block' || node.type === 'ClassBody';
}

/** Whether a module is sure to fail if its import of `specifier` does. A specifier that it does not spell out is one of those that it computes. */
export function passesErrorOn(path: string, source: string, specifier: string): boolean {
  const places = placesIn(path, source);
  const guarded = new Set<Node>();
  for (const place of places) if (guarded.has(place.parent) || mayCatch(place)) guarded.add(place.node);

  const isSpecifier = (node: Node): boolean => node.type === 'Literal' && node.value === specifier;
  const loaded = places.flatMap(({ node }) => loadedBy(node) ?? []);
  if (loaded.some(isSpecifier)) return !loaded.some((node) => isSpecifier(node) && guarded.has(node));
  const computed = loaded.filter(({ type }) => type !== 'Literal');
  const mentions = places.map(({ node }) => node).filter(isSpecifier);
  return computed.length > 0 && ![...computed, ...mentions].some((node) => guarded.has(node));
}
