/** The ES module that an imported `.wasm` file stands for. Each of its imports names another module. */

/** The part of `WebAssembly` that is used here, which Node's types lack. */
interface WebAssemblyModule {
  new (bytes: Uint8Array): object;
  imports(module: object): readonly { readonly module: string }[];
  exports(module: object): readonly { readonly name: string; readonly kind: string }[];
}

export function wasmModule(bytes: Buffer): string {
  const { Module } = Reflect.get(globalThis, 'WebAssembly') as { readonly Module: WebAssemblyModule };
  const compiled = new Module(bytes);
  const needed = [...new Set(Module.imports(compiled).map(({ module }) => JSON.stringify(module)))];
  const imports = needed.map((specifier, at) => `${specifier}: needed${at}`).join();
  return [
    ...needed.map((specifier, at) => `import * as needed${at} from ${specifier};`),
    `const compiled = new WebAssembly.Module(Uint8Array.fromBase64('${bytes.toString('base64')}'));`,
    `const { exports: own } = new WebAssembly.Instance(compiled, { ${imports} });`,
    ...Module.exports(compiled).map(({ name, kind }, at) => {
      const quoted = JSON.stringify(name);
      return `const value${at} = own[${quoted}]${kind === 'global' ? '.value' : ''}; export { value${at} as ${quoted} };`;
    }),
  ].join('\n');
}
