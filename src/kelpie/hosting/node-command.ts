/**
 * The command `kelpie-node`: runs one node of a Kelpie cluster as a process, with actors, membership, migration and agents. It reads one
 * configuration file, logs to standard output, and stops gracefully on SIGTERM or SIGINT. Exit codes: 0 stopped gracefully, 1 failed, 2
 * wrong usage or configuration.
 */
import { parseArgs } from 'node:util';
import { printableLines } from '../../../reports/text.js';
import { failRunWith, receiverOf } from '../actor/context-errors.js';
import { nodeProgram } from './node-program.js';
import { type NodeProgram, serveNode } from './serve-node.js';
import { withOptionalPackages } from '../../core/optional-package.js';
import { ConfigError, readNodeConfig } from '../../real/node-config.js';
import { UsageError } from '../../core/usage-error.js';
import { actors as demoActors } from './demo-actors.js';
import { messageOf } from '../../core/values.js';

const USAGE = `kelpie-node --config FILE

Runs a node of a Kelpie cluster until SIGTERM or SIGINT: actors, membership, migration and agents.

  --config FILE   configuration, one JSON object
  --help          prints this text

Fields of the configuration (relative paths start from its directory; node, listen, dataDirectory and database are required):

  node            name of the node
  listen          { "host", "port" }
  peers           other nodes by name, each { "host", "port" }; one of them admits this node to the cluster
  dataDirectory   directory for files of this node alone
  database        { "kind": "embedded", "directory", "bytesMax" }, shared by the nodes of one machine, or
                  { "kind": "foundationdb", "clusterFile", "apiVersion" }
  tls             { "certificate", "key", "authority" }, files in PEM format: encrypts the connections between nodes
  secretFile      a file with the shared secret that nodes and clients must have; or secretFromEnvironment, a variable
  allowsUnauthenticated
                  true lets a node start without tls or a secret, although listen is not a loopback address
  services        model, tools and http, which agents call, each { "baseUrl", "headers", "headersFromEnvironment" };
                  a call is one POST to baseUrl/OPERATION, and calls to an absent service are refused
  sandboxes       { "isolation": "wasm", "bubblewrap" or "limits-only", "image", "programs" }: runs untrusted programs
  actors          modules that export \`actors\`, a list of { namespace, create }; built-in actors when absent
  http            { "port", "host", "tokenFile" or "tokenFromEnvironment" }: serves agents, actors, health and metrics over HTTP
  kelpie          settings of the runtime, such as leaseMicros or placement
  agents          settings of agents, such as peerMicros or keptMicros
  sandboxPool     settings of sandboxes, such as max or acquireMicros
  log             { "level": "info" }
  stopMicrosMax   time limit for a graceful stop, in microseconds; after it the process ends anyway

Example:

  {
    "node": "n1",
    "listen": { "host": "127.0.0.1", "port": 7101 },
    "peers": { "n2": { "host": "127.0.0.1", "port": 7102 } },
    "dataDirectory": "n1",
    "database": { "kind": "embedded", "directory": "store" },
    "services": { "model": { "baseUrl": "http://127.0.0.1:8080/model" } }
  }

Exit codes: 0 stopped gracefully, 1 failed, 2 wrong usage or configuration.`;

process.exitCode = await main(process.argv.slice(2));

async function main(args: readonly string[]): Promise<number> {
  try {
    const file = configFile(args);
    if (file === undefined) {
      console.log(USAGE);
      return 0;
    }
    const config = await readNodeConfig(file);
    const code = await serve(await nodeProgram(file, config, config.actors ?? demoActors), file);
    // A slow stop handler or an open call to a service may keep the process alive.
    process.exit(code);
  } catch (error) {
    const isUsage = error instanceof UsageError || error instanceof ConfigError;
    console.error(printableLines(`kelpie-node: ${messageOf(error)}`));
    return isUsage ? 2 : 1;
  }
}

/** The value of `--config`; undefined for `--help`. Errors: `UsageError`. */
function configFile(args: readonly string[]): string | undefined {
  try {
    const { values } = parseArgs({ args: [...args], options: { config: { type: 'string' }, help: { type: 'boolean', short: 'h' } } });
    if (values.help === true) return undefined;
    if (values.config !== undefined) return values.config;
  } catch (error) {
    throw new UsageError(`${messageOf(error)}\nUsage: kelpie-node --config FILE`);
  }
  throw new UsageError('--config is missing\nUsage: kelpie-node --config FILE');
}

/** Resolves to the exit code. */
async function serve(program: NodeProgram, file: string): Promise<number> {
  const { realPlatform } = await withOptionalPackages('a real node', () => import('../../real/platform.js'));
  const platform = await realPlatform(program.config, { sources: { configFile: file } });
  const failed = (error: unknown, what: string): void => {
    platform.tracer.log.error({ err: error }, what);
    // The state of the node is unknown now. Its leases expire, and other nodes take over its actors.
    if (program.config.database.kind !== 'foundationdb') process.exit(1);
    // The exit of FoundationDB's client hangs while calls are pending. Closing cancels them, and refuses new ones at once.
    void platform.database.close().finally(() => process.exit(1));
  };
  process.on('uncaughtException', (error) => failed(error, 'uncaught error'));
  process.on('unhandledRejection', (error) => {
    if (failRunWith(error)) return;
    const actor = receiverOf(error);
    if (actor === undefined) return failed(error, 'unhandled rejection');
    platform.tracer.log.error({ err: error, actor }, `the code of ${actor} did not handle this error of ctx; await every call`);
  });
  try {
    const { ended } = await serveNode(platform, program);
    return (await ended).kind === 'clean' ? 0 : 1;
  } finally {
    await platform.close();
  }
}
