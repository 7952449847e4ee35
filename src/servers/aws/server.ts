/** S3, SQS and SNS as a program for a host. The package fauxqs implements them, and this directory adapts it to a simulation. */
import http from 'node:http';
import type { HostHandle } from '../../core/hosts.js';
import { currentProcess } from '../../node/process/current-process.js';
import type { ServerProgram } from '../../simulation-api/sim.js';
import { Account, accounts } from './account.js';
import { fauxqs } from './fauxqs.js';
import { Front } from './front.js';
import { type AwsMethods, awsMethods, clientConfigOf } from './handle.js';
import { type AwsOptions, resourcesOf } from './options.js';

export const AWS = 'AWS';
/** Besides those of AWS: the ports of LocalStack, MinIO and ElasticMQ. */
const PORTS = [80, 443, 4_566, 9_000, 9_324];
/** Of a queue URL from production, or of a client that does not read its endpoint from the environment. */
const NAME_AT_AWS = /(?:^|\.)(?:s3|sqs|sns|sts)[.-](?:[\w.-]+\.)?amazonaws\.com$/;

function envOf(host: string, region: string): Readonly<Record<string, string>> {
  const { endpoint, credentials } = clientConfigOf({ host, region });
  return {
    AWS_ENDPOINT_URL: endpoint,
    AWS_REGION: region,
    AWS_DEFAULT_REGION: region,
    AWS_ACCESS_KEY_ID: credentials.accessKeyId,
    AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: 'true',
  };
}

/**
 * A program for a host that serves S3, SQS and SNS. Every entry module gets its endpoint, region and credentials in the variables that the AWS
 * SDK reads. Needs the package `fauxqs`. Throws UsageError without it, and for a wrong option.
 * @example
 * const cloud = sim.host('aws', aws({ buckets: ['uploads'], queues: ['jobs'] }));
 * sim.host('worker', './worker.js', { env: { QUEUE_URL: cloud.queueUrl('jobs') } });
 * cloud.send('jobs', 'resize a.png');
 * await sim.eventually('the job is done', () => cloud.messages('jobs').length === 0, { withinMs: 120_000 });
 */
export function aws(options: AwsOptions = {}): ServerProgram<AwsMethods> {
  const resources = resourcesOf(options);
  fauxqs();
  const accountsByHost = new Map<string, Account>();

  const program = async (): Promise<void> => {
    const process = currentProcess('aws()');
    const account = accountsByHost.get(process.platform.node) as Account; // `sim.host` has called `methodsOf`
    const belowHost = `.${account.host.toLowerCase()}`;
    process.names.addAliases(process.node, (name) => name.endsWith(belowHost) || NAME_AT_AWS.test(name));
    const front = new Front(account, process);
    await front.ready();
    // AWS limits neither a slow upload nor an idle connection as Node does.
    const limits = { requestTimeout: 0, keepAliveTimeout: 0 };
    for (const port of PORTS) http.createServer(limits, (request, response) => front.handle(request, response)).listen(port);
  };
  const methodsOf = (handle: HostHandle<unknown>): AwsMethods => {
    const account = new Account(handle.name, resources);
    accountsByHost.set(handle.name, account);
    accounts.set(handle, account);
    return awsMethods(account);
  };
  return Object.assign(program, { methodsOf, product: AWS, isManaged: true, envOf: (host: string) => envOf(host, resources.region) });
}
