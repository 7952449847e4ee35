/** What the output of oxc for experimental decorators calls, under the name `babelHelpers`. It behaves like the helpers of TypeScript. */
type Decorator = (target: object, key?: PropertyKey, detail?: unknown) => unknown;

/** oxc compiles one file at a time, so it passes an imported enum itself where TypeScript passes the type of its values. */
function typeOf(type: unknown): unknown {
  if (typeof type === 'function' || type === undefined) return type;
  if (typeof type !== 'object' || type === null) return Object;
  // Members with numbers are also listed in reverse.
  const members = Object.entries(type).filter(([name]) => Number.isNaN(Number(name)));
  const kinds = new Set(members.map(([, value]) => typeof value));
  if (kinds.size !== 1) return Object;
  return kinds.has('string') ? String : kinds.has('number') ? Number : Object;
}

export const decoratorHelpers = {
  /** @param given null for a method or an accessor, undefined for a field */
  decorate(decorators: readonly (Decorator | undefined)[], target: object, key?: PropertyKey, given?: null): unknown {
    let result: unknown = key === undefined ? target : given === null ? Object.getOwnPropertyDescriptor(target, key) : undefined;
    for (const decorator of decorators.toReversed()) {
      if (decorator !== undefined) result = (key === undefined ? decorator(result as object) : decorator(target, key, result)) || result;
    }
    if (key !== undefined && result !== undefined) Object.defineProperty(target, key, result as PropertyDescriptor);
    return result;
  },
  decorateMetadata: (name: string, type: unknown): Decorator | undefined =>
    (Reflect as { metadata?(name: string, value: unknown): Decorator }).metadata?.(
      name,
      Array.isArray(type) ? type.map(typeOf) : typeOf(type),
    ),
  decorateParam:
    (index: number, decorator: Decorator): Decorator =>
    (target, key) =>
      void decorator(target, key, index),
};
