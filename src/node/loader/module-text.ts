/**
 * Rewrites a module to the text of a function, which each process calls. Every line keeps its number.
 * The function stands in parentheses, so that V8 compiles it at once instead of parsing it twice.
 *
 * An ES module becomes a generator. Its first step hands accessors of its variables to the linker, and its second evaluates it. Imports are
 * plain variables, which the exporting module sets whenever it assigns to what it exports. So no use of a name is rewritten, and no scope is
 * analysed: publishing a variable that has not changed is harmless.
 */
import { basename } from 'node:path';
import type MagicString from 'magic-string';
import type {
  ExportDefaultDeclaration,
  ExportNamedDeclaration,
  ImportAttribute,
  ModuleExportName,
  Node,
  ParseResult,
  Program,
  StringLiteral,
} from 'oxc-parser';
import { IMPORT, mayImport, revealImports } from './hidden-imports.js';
import { library } from './libraries.js';
import { BEFORE_TEXT } from './mapped-function.js';

/** A name that another module exports: the index of that module in `requests`, and the name, or `*` for its namespace. */
export type Foreign = readonly [request: number, name: string];

export type JsonKeyword = 'with' | 'assert' | '';

/** What the linker needs to know of an ES module. */
export interface Links {
  readonly requests: readonly string[];
  /** For each request, the keyword before its attribute `type: 'json'`. Empty if it has none. */
  readonly jsonKeywords: readonly JsonKeyword[];
  /** For each request, the value of its attribute `type`. Empty if it has none. */
  readonly types: readonly string[];
  /** In the order of the setters that the module hands over. */
  readonly imports: readonly Foreign[];
  /** Exported names, each with the index of its getter, or with the name that it passes on. */
  readonly exports: readonly (readonly [name: string, source: number | Foreign])[];
  /** Requests of `export * from`. */
  readonly stars: readonly number[];
  /** Getters of functions, which exist before the module is evaluated. */
  readonly hoisted: readonly number[];
  readonly isAsync: boolean;
}

export interface ModuleText {
  /** A function that takes the values of `SCOPE`, and returns the function of the module. */
  readonly text: string;
  /** Undefined for CommonJS. */
  readonly links?: Links;
  /** A source map in JSON from `text` to the code. Computed when called. */
  map(): string;
}

const BIND = '$kelpieBind';
const RECORD = '$kelpieModule';
const DEFAULT = '$kelpieDefault';
const COMMONJS = 'exports,require,module,__filename,__dirname';
/** These are parameters of an outer function, because a module may declare the same names itself. */
const SCOPE = `${BIND},global,globalThis,babelHelpers,${IMPORT},${RECORD}`;
/** These variables follow the properties of the process's `globalThis`, which a program may replace. */
const OWN_GLOBALS = `var process,console;${BIND}((own)=>{({process,console}=own)});`;

function parse(path: string, code: string, sourceType: 'module' | 'commonjs'): ParseResult {
  const parsed = library('oxc-parser').parseSync(path, code, { sourceType, lang: 'js' });
  const [error] = parsed.errors;
  if (error === undefined) return parsed;
  const before = code.slice(0, error.labels[0]?.start ?? 0).split('\n');
  throw new SyntaxError(`${path}:${before.length}:${(before.at(-1)?.length ?? 0) + 1}: ${error.message}`);
}

/** Whether a file without a declared type is an ES module, as Node detects it. */
export function hasModuleSyntax(path: string, code: string): boolean {
  if (!/\b(?:import|export|await)\b/.test(code)) return false;
  const { parseSync } = library('oxc-parser');
  const { errors, module } = parseSync(path, code, { sourceType: 'commonjs', lang: 'js' });
  return module.hasModuleSyntax || (errors.length > 0 && parseSync(path, code, { sourceType: 'module', lang: 'js' }).errors.length === 0);
}

function withOwnImport(code: string, parsed: ParseResult): MagicString {
  const text = new (library('magic-string'))(code);
  for (const { start } of parsed.module.dynamicImports) text.update(start, start + 'import'.length, IMPORT);
  revealImports(code, parsed, text);
  return text;
}

const withoutHashbang = (code: string): string => code.replace(/^#!/, '//');

const mapOf = (path: string, start: string, body: MagicString): string =>
  body
    .prepend(`${BEFORE_TEXT}${start}`)
    .generateMap({ source: basename(path), hires: 'boundary' })
    .toString();

export function commonJsText(path: string, source: string): ModuleText {
  const code = withoutHashbang(source);
  const body = mayImport(code) ? withOwnImport(code, parse(path, code, 'commonjs')) : undefined;
  const start = `function(${SCOPE}){${OWN_GLOBALS}return(function(${COMMONJS}){`;
  return { text: `${start}${body?.toString() ?? code}\n})}`, map: () => mapOf(path, start, body ?? new (library('magic-string'))(code)) };
}

const PHASES = { defer: 'Node rejects `import defer`', source: '`import source` cannot be simulated; compile the file with WebAssembly' };

/** The parser accepts them, and they would load as plain imports. */
function rejectPhases(path: string, code: string, { body }: Program): void {
  for (const statement of body) {
    if (statement.type !== 'ImportDeclaration' || statement.phase === null) continue;
    throw new SyntaxError(`${path}:${code.slice(0, statement.start).split('\n').length}: ${PHASES[statement.phase]}`);
  }
}

/** Throws SyntaxError with file and line. */
export function esModuleText(path: string, source: string): ModuleText {
  const code = withoutHashbang(source);
  const parsed = parse(path, code, 'module');
  rejectPhases(path, code, parsed.program);
  const text = withOwnImport(code, parsed);
  for (const { start, end } of parsed.module.importMetas) text.update(start, end, `${RECORD}.meta`);
  return new Rewriting(code, text, parsed.program).result(path);
}

const nameOf = (name: ModuleExportName): string => (name.type === 'Identifier' ? name.name : name.value);

/** The variables that a pattern declares or assigns. */
function namesIn(pattern: Node | null): readonly string[] {
  if (pattern === null) return [];
  if (pattern.type === 'Identifier') return [pattern.name];
  if (pattern.type === 'ObjectPattern') return pattern.properties.flatMap(namesIn);
  if (pattern.type === 'ArrayPattern') return pattern.elements.flatMap(namesIn);
  if (pattern.type === 'Property') return namesIn(pattern.value);
  if (pattern.type === 'AssignmentPattern') return namesIn(pattern.left);
  if (pattern.type === 'RestElement') return namesIn(pattern.argument);
  return pattern.type === 'VariableDeclaration' ? pattern.declarations.flatMap(({ id }) => namesIn(id)) : [];
}

const isFunction = ({ type }: Node): boolean =>
  type === 'FunctionDeclaration' || type === 'FunctionExpression' || type === 'ArrowFunctionExpression';

const waits = (node: Node): boolean =>
  node.type === 'AwaitExpression' ||
  (node.type === 'ForOfStatement' && node.await) ||
  (node.type === 'VariableDeclaration' && node.kind === 'await using');

class Rewriting {
  readonly #code: string;
  readonly #text: MagicString;
  readonly #program: Program;
  readonly #requests: string[] = [];
  readonly #jsonKeywords: JsonKeyword[] = [];
  readonly #types: string[] = [];
  /** By the name of the variable. */
  readonly #imports = new Map<string, Foreign>();
  /** The variable of each exported name, or what it passes on. */
  readonly #exports = new Map<string, string | Foreign>();
  readonly #stars: number[] = [];
  /** The exported variables of the module itself, with the index of their getter. */
  readonly #getters = new Map<string, number>();
  readonly #hoisted: number[] = [];
  readonly #keys = library('oxc-parser').visitorKeys;
  #beforeLinking = '';
  #isAsync = false;

  constructor(code: string, text: MagicString, program: Program) {
    this.#code = code;
    this.#text = text;
    this.#program = program;
  }

  result(path: string): ModuleText {
    for (const statement of this.#program.body) this.#declare(statement);
    const exports = [...this.#exports].map(([name, source]) => [name, this.#sourceOf(source)] as const);
    for (const statement of this.#program.body) this.#publishAfter(statement);
    const imported = [...this.#imports.keys()];
    const getters = [...this.#getters.keys()].map((name) => `()=>${name}`);
    const setters = imported.map((name) => `${DEFAULT}$=>${name}=${DEFAULT}$`);
    const accessors = `${this.#beforeLinking}${RECORD}.accessors([${getters.join()}],[${setters.join()}])`;
    const end = `${imported.length > 0 ? `var ${imported.join()};` : ''}function ${RECORD}Link(){${accessors}}`;
    const start = `function(${SCOPE},${COMMONJS}){"use strict";${OWN_GLOBALS}return(${this.#isAsync ? 'async ' : ''}function*(){yield ${RECORD}Link();`;
    const links: Links = {
      requests: this.#requests,
      jsonKeywords: this.#jsonKeywords,
      types: this.#types,
      imports: [...this.#imports.values()],
      exports,
      stars: this.#stars,
      hoisted: this.#hoisted,
      isAsync: this.#isAsync,
    };
    return { text: `${start}${this.#text.toString()}\n;${end}})}`, links, map: () => mapOf(path, start, this.#text) };
  }

  #sourceOf(source: string | Foreign): number | Foreign {
    if (typeof source !== 'string') return source;
    const imported = this.#imports.get(source);
    if (imported !== undefined) return imported;
    const index = this.#getters.get(source) ?? this.#getters.size;
    this.#getters.set(source, index);
    return index;
  }

  #request({ value, end }: StringLiteral, attributes: readonly ImportAttribute[]): number {
    const type = attributes.find((one) => nameOf(one.key) === 'type')?.value.value ?? '';
    const known = this.#requests.findIndex((request, at) => request === value && this.#types[at] === type);
    if (known !== -1) return known;
    this.#types.push(type);
    const json = attributes.find((one) => nameOf(one.key) === 'type' && one.value.value === 'json');
    this.#jsonKeywords.push(json === undefined ? '' : this.#code.slice(end, json.start).includes('assert') ? 'assert' : 'with');
    return this.#requests.push(value) - 1;
  }

  /** Removes code, and keeps its lines. The semicolon separates its neighbours. */
  #blank(start: number, end: number, instead = ';'): void {
    this.#text.update(start, end, instead + this.#code.slice(start + 1, end).replace(/[^\n]/g, ' '));
  }

  #declare(statement: Node): void {
    if (statement.type === 'ExportDefaultDeclaration') return this.#declareDefault(statement);
    if (statement.type === 'ExportNamedDeclaration') return this.#declareNamed(statement);
    if (statement.type === 'ImportDeclaration') {
      const request = this.#request(statement.source, statement.attributes);
      for (const one of statement.specifiers) {
        const name = one.type === 'ImportSpecifier' ? nameOf(one.imported) : one.type === 'ImportDefaultSpecifier' ? 'default' : '*';
        this.#imports.set(one.local.name, [request, name]);
      }
    } else if (statement.type === 'ExportAllDeclaration') {
      const request = this.#request(statement.source, statement.attributes);
      if (statement.exported === null) this.#stars.push(request);
      else this.#exports.set(nameOf(statement.exported), [request, '*']);
    } else return;
    this.#blank(statement.start, statement.end);
  }

  #declareNamed({ declaration, source, attributes, specifiers, start, end }: ExportNamedDeclaration): void {
    this.#blank(start, declaration?.start ?? end);
    if (declaration !== null) {
      for (const name of namesIn('id' in declaration ? declaration.id : declaration)) this.#exports.set(name, name);
    }
    const request = source === null ? undefined : this.#request(source, attributes);
    for (const { local, exported } of specifiers) {
      this.#exports.set(nameOf(exported), request === undefined ? nameOf(local) : [request, nameOf(local)]);
    }
  }

  #declareDefault({ declaration, start }: ExportDefaultDeclaration): void {
    const own = declaration.type === 'FunctionDeclaration' || declaration.type === 'ClassDeclaration' ? declaration.id?.name : undefined;
    this.#exports.set('default', own ?? DEFAULT);
    if (own !== undefined) this.#blank(start, declaration.start);
    else if (declaration.type === 'FunctionDeclaration') {
      this.#blank(start, declaration.start);
      this.#text.appendLeft(this.#code.indexOf('(', declaration.start), ` ${DEFAULT}`);
      this.#beforeLinking = `Object.defineProperty(${DEFAULT},"name",{value:"default"});`;
    } else {
      // A class or function without a name gets that of the property.
      this.#blank(start, declaration.start, `;const ${DEFAULT}={default:`);
    }
  }

  /** Arguments for `publish`. Empty if none of the variables is exported. */
  #indexes(names: readonly string[]): string {
    return names.flatMap((name) => this.#getters.get(name) ?? []).join();
  }

  #publishAfter(statement: Node): void {
    const isExport = statement.type === 'ExportNamedDeclaration' || statement.type === 'ExportDefaultDeclaration';
    const node = (isExport ? statement.declaration : statement) ?? statement;
    this.#visit(node, true);
    // What was appended must not continue on the next line.
    if (node.type === 'VariableDeclaration') this.#text.appendLeft(node.end, ';');
    const own = (node.type === 'FunctionDeclaration' || node.type === 'ClassDeclaration' ? node.id?.name : undefined) ?? DEFAULT;
    const index = own !== DEFAULT || statement.type === 'ExportDefaultDeclaration' ? this.#getters.get(own) : undefined;
    if (index === undefined) return;
    if (node.type === 'FunctionDeclaration') this.#hoisted.push(index);
    else this.#text.appendLeft(node.end, `${own === DEFAULT ? '}.default' : ''};${RECORD}.publish(0,${index});`);
  }

  /** Inner nodes first, so that what is inserted around them nests. @param isTop whether it lies in no function */
  #visit(node: Node, isTop: boolean, loopHead?: Node): void {
    const isLoop = node.type === 'ForInStatement' || node.type === 'ForOfStatement';
    for (const key of this.#keys[node.type] ?? []) {
      const children = Reflect.get(node, key) as Node | readonly (Node | null)[] | null | undefined;
      for (const child of Array.isArray(children) ? (children as readonly (Node | null)[]) : [children as Node | null | undefined]) {
        if (child !== null && child !== undefined) this.#visit(child, isTop && !isFunction(node), isLoop ? node.left : undefined);
      }
    }
    if (isTop && waits(node)) this.#isAsync = true;
    if (node.type === 'AssignmentExpression' || node.type === 'UpdateExpression') {
      const indexes = this.#indexes(namesIn(node.type === 'UpdateExpression' ? node.argument : node.left));
      if (indexes !== '') this.#text.prependRight(node.start, ` ${RECORD}.publish(`).appendLeft(node.end, `,${indexes})`);
    } else if (isLoop) {
      const indexes = this.#indexes(namesIn(node.left));
      if (indexes !== '') this.#text.prependRight(node.body.start, `{${RECORD}.publish(0,${indexes});`).appendLeft(node.body.end, '}');
    } else if (node.type === 'VariableDeclaration' && isTop && node !== loopHead && !node.kind.endsWith('using')) {
      for (const { id, end } of node.declarations) {
        const indexes = this.#indexes(namesIn(id));
        // A declarator that declares nothing, so that the next one finds the importers up to date.
        if (indexes !== '') this.#text.appendLeft(end, `,{}=${RECORD}.publish(0,${indexes})`);
      }
    }
  }
}
