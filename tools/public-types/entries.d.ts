/** Every entry of the built package as one module, since API Extractor reads only one. */
import * as main from 'kelpie-dst';
import * as invariants from 'kelpie-dst/invariants';
import * as kelpie from 'kelpie-dst/kelpie';
import * as kelpieRegister from 'kelpie-dst/kelpie/register';
import * as kelpieSimulation from 'kelpie-dst/kelpie/simulation';
import * as real from 'kelpie-dst/real';
import * as vitest from 'kelpie-dst/vitest';

export { invariants, kelpie, kelpieRegister, kelpieSimulation, main, real, vitest };
