/** The package has no types. This file of it has only the generator Alea, and does not load `node:crypto` as its main file does. */
declare module 'seedrandom/lib/alea.js' {
  export default function alea(seed: string): { int32(): number };
}
