import { setTimeout as sleep } from 'node:timers/promises';
import { paginateListObjectsV2, S3 } from '@aws-sdk/client-s3';
import { SNS } from '@aws-sdk/client-sns';
import { SQS } from '@aws-sdk/client-sqs';
import { describe, expect, test } from 'vitest';
import { faults } from '../../../faults/index.js';
import { draw } from '../../../runner/cases/draw.js';
import { prepareHere, runHere } from '../../../runner/testing/run-here.js';
import { resultOf, resultOfOneRun } from '../../node/fixtures/result-of.js';
import { simulation } from '../../node/simulation.js';
import { plainCase } from '../../simulation-api/discovery.js';
import { accounts } from './account.js';
import { restoreAccount, saveAccount } from './saved-data.js';
import { aws } from './server.js';

async function start(sim, options, config = {}) {
  const cloud = sim.host('aws', aws(options));
  await cloud.listening();
  const clientOf = (Client) => new Client({ ...cloud.clientConfig, ...config });
  const sqs = clientOf(SQS);
  const receive = async (queue, more) => (await sqs.receiveMessage({ QueueUrl: cloud.queueUrl(queue), ...more })).Messages ?? [];
  return { cloud, s3: clientOf(S3), sqs, sns: clientOf(SNS), receive };
}

const using = (options, use) => resultOfOneRun(async (sim) => use(await start(sim, options)));
const bodiesOf = (messages) => messages.map((message) => message.Body ?? message.body);
const errorOf = (promise) =>
  promise.then(
    () => 'none',
    ({ name }) => name,
  );

test('an unmodified program finds it by its environment, and each seed repeats', { tags: 'slow' }, async () => {
  const seen = await resultOf(async (sim) => {
    const app = sim.host('app', './fixtures/client.js', { env: { AWS_REGION: 'eu-west-1' } });
    const cloud = sim.host('aws', aws({ buckets: ['files'], queues: ['jobs'], topics: ['news'] }));
    await app.finished;
    return [
      app.logs.slice(-1),
      cloud.objects('files').map(({ key, body }) => `${key} ${body.toString()}`),
      ...[cloud.messages('jobs'), cloud.published('news')].map(bodiesOf),
    ];
  });
  expect(seen).toEqual([['eu-west-1'], ['a b/ü.txt text'], ['job'], ['news']]);
});

describe('S3', () => {
  test('has objects of any size and type, under every form of address', async () => {
    const seen = await using({ buckets: ['my.files'] }, async ({ cloud, s3 }) => {
      await s3.putObject({ Bucket: 'my.files', Key: 'large', Body: Buffer.alloc(12 << 20) });
      await s3.putObject({ Bucket: 'my.files', Key: 'form', Body: 'a=b', ContentType: 'application/x-www-form-urlencoded' });
      cloud.put('my.files', 'given', 'text', 'text/plain');
      const urls = [
        'http://aws:9000/my.files/form',
        'https://my.files.s3.eu-west-1.amazonaws.com/form',
        'https://s3.amazonaws.com/my.files/given',
      ];
      const { Contents } = await s3.listObjectsV2({ Bucket: 'my.files' });
      return [
        ...(await Promise.all(urls.map(async (url) => (await fetch(url)).text()))),
        ...Contents.map(({ Key, Size }) => `${Key} ${Size}`),
      ];
    });
    expect(seen).toEqual(['a=b', 'a=b', 'text', 'form 3', 'given 4', `large ${12 << 20}`]);
  });

  test('rejects a presigned URL after its time', async () => {
    const statuses = await using({ buckets: ['files'] }, async ({ cloud }) => {
      cloud.put('files', 'a', 'text');
      const url = `http://aws/files/a?X-Amz-Date=${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}&X-Amz-Expires=10`;
      const first = await fetch(url);
      await sleep(11_000);
      return [first.status, (await fetch(url)).status];
    });
    expect(statuses).toEqual([200, 403]);
  });

  test('keeps tags, and lists the one version of each object', async () => {
    const seen = await using({ buckets: ['files'] }, async ({ s3 }) => {
      const Bucket = 'files';
      const tagsOf = async (Key) => (await s3.getObjectTagging({ Bucket, Key })).TagSet.map((tag) => `${tag.Key}=${tag.Value}`).join();
      await s3.putObject({ Bucket, Key: 'a &', Body: 'text', Tagging: 'state=a%26b' });
      await s3.copyObject({ Bucket, Key: 'b', CopySource: 'files/a%20%26' });
      await s3.putObjectTagging({ Bucket, Key: 'a &', Tagging: { TagSet: [{ Key: 'state', Value: 'clean' }] } });
      const { Versions, NextKeyMarker } = await s3.listObjectVersions({ Bucket, MaxKeys: 1 });
      const rest = await s3.listObjectVersions({ Bucket, KeyMarker: NextKeyMarker });
      const versions = [...Versions, ...rest.Versions].map(({ Key, Size }) => `${Key} ${Size}`);
      return [await tagsOf('a &'), await tagsOf('b'), await errorOf(tagsOf('c')), ...versions];
    });
    expect(seen).toEqual(['state=clean', 'state=a&b', 'NoSuchKey', 'a & 4', 'b 4']);
  });

  test('lists every key once, in the order of its bytes', async () => {
    const pages = await using({ buckets: ['files'] }, async ({ cloud, s3 }) => {
      for (const key of ['Zebra', 'apple', 'Mango/1', 'Mango/2', 'kiwi', 'b/1', 'Lime']) cloud.put('files', key, '');
      const all = [];
      for await (const { Contents = [], CommonPrefixes = [] } of paginateListObjectsV2(
        { client: s3, pageSize: 2 },
        { Bucket: 'files', Delimiter: '/' },
      ))
        all.push([...Contents.map(({ Key }) => Key), ...CommonPrefixes.map(({ Prefix }) => Prefix)].join());
      return all;
    });
    expect(pages).toEqual(['Lime', 'Zebra,Mango/', 'apple', 'kiwi,b/']);
  });

  test('encodes the names in a listing on request', async () => {
    const seen = await using({ buckets: ['files'] }, async ({ cloud, s3 }) => {
      for (const key of ['ü/a+b &<\'"', 'ü/c d/1', 'ü/e']) cloud.put('files', key, '');
      const request = { Bucket: 'files', Prefix: 'ü/', EncodingType: 'url' };
      const first = await s3.listObjects({ ...request, Delimiter: '/', MaxKeys: 1 });
      const second = await s3.listObjectsV2({ ...request, Delimiter: '/', StartAfter: 'ü/b' });
      const versions = await s3.listObjectVersions({ ...request, MaxKeys: 1 });
      return [
        [first.Contents[0].Key, first.NextMarker, versions.Versions[0].Key, versions.NextKeyMarker],
        [second.EncodingType, second.Prefix, second.StartAfter, second.CommonPrefixes[0].Prefix],
      ];
    });
    expect(seen).toEqual([Array(4).fill('%C3%BC/a%2Bb+%26%3C%27%22'), ['url', '%C3%BC/', '%C3%BC/b', '%C3%BC/c+d/']]);
  });

  test('has no NextMarker without a delimiter, and no page after one of zero keys', async () => {
    const seen = await using({ buckets: ['files'] }, async ({ cloud, s3 }) => {
      for (const key of ['a', 'b']) cloud.put('files', key, '');
      const { IsTruncated, NextMarker = 'none' } = await s3.listObjects({ Bucket: 'files', MaxKeys: 1 });
      const empty = { Bucket: 'files', MaxKeys: 0 };
      return [IsTruncated, NextMarker, (await s3.listObjectsV2(empty)).IsTruncated, (await s3.listObjectVersions(empty)).IsTruncated];
    });
    expect(seen).toEqual([true, 'none', false, false]);
  });

  test('checks the conditions of a request, and gives it the headers that it chooses', async () => {
    const seen = await using({ buckets: ['files'] }, async ({ s3 }) => {
      const object = { Bucket: 'files', Key: 'a' };
      const { ETag } = await s3.putObject({ ...object, Body: '', ContentMD5: '1B2M2Y8AsgTpgAmY7PhCfg==' });
      const copy = (CopySourceIfMatch) => errorOf(s3.copyObject({ Bucket: 'files', Key: 'b', CopySource: 'files/a', CopySourceIfMatch }));
      return [
        await errorOf(s3.putObject({ ...object, Body: 'x', ContentMD5: '1B2M2Y8AsgTpgAmY7PhCfg==' })),
        [await copy('"0"'), await copy(ETag)],
        (await s3.getObject({ ...object, ResponseContentDisposition: 'attachment' })).ContentDisposition,
        [await errorOf(s3.deleteObject({ ...object, IfMatch: '"0"' })), await errorOf(s3.deleteObject({ ...object, IfMatch: ETag }))],
      ];
    });
    expect(seen).toEqual(['BadDigest', ['PreconditionFailed', 'none'], 'attachment', ['PreconditionFailed', 'none']]);
  });

  test('notifies a queue of a new object', async () => {
    const [message] = await using({ buckets: [{ name: 'files', notifies: 'new' }], queues: ['new'] }, async ({ s3, receive }) => {
      await s3.putObject({ Bucket: 'files', Key: 'a', Body: 'text' });
      return receive('new');
    });
    expect(JSON.parse(message.Body).Records[0].s3.object.key).toBe('a');
  });
});

describe('SQS', () => {
  test('ends a long poll when a message comes, when one is visible again, and after its time', async () => {
    const seen = await using({ queues: [{ name: 'jobs', attributes: { VisibilityTimeout: 7 } }] }, async ({ cloud, receive }) => {
      const begunMs = Date.now();
      setTimeout(() => cloud.send('jobs', 'a'), 3_000);
      const poll = async (WaitTimeSeconds) =>
        `${bodiesOf(await receive('jobs', { WaitTimeSeconds }))}@${Math.round((Date.now() - begunMs) / 1_000)}`;
      return [await poll(20), await poll(20), await poll(2)];
    });
    expect(seen).toEqual(['a@3', 'a@10', '@12']);
  });

  test('returns only the attributes that a consumer asks for', async () => {
    const seen = await using({ queues: ['jobs'] }, async ({ cloud, receive }) => {
      cloud.send('jobs', 'a', { MessageAttributes: { kind: { DataType: 'String', StringValue: 'mail' } } });
      const kindWith = async (more) => (await receive('jobs', { VisibilityTimeout: 0, ...more }))[0].MessageAttributes?.kind.StringValue;
      return [await kindWith({}), await kindWith({ MessageAttributeNames: ['All'] })];
    });
    expect(seen).toEqual([undefined, 'mail']);
  });

  test('gives no message to a client that has left', async () => {
    const seen = await using({ queues: ['jobs'] }, async ({ cloud, sqs, receive }) => {
      await errorOf(
        sqs.receiveMessage({ QueueUrl: cloud.queueUrl('jobs'), WaitTimeSeconds: 20 }, { abortSignal: AbortSignal.timeout(500) }),
      );
      await sleep(100);
      cloud.send('jobs', 'a');
      await sleep(100);
      return bodiesOf(await receive('jobs'));
    });
    expect(seen).toEqual(['a']);
  });

  test('gives several messages of a FIFO group at once, in their order, and to one consumer', async () => {
    const seen = await using({ queues: ['jobs.fifo'] }, async ({ cloud, receive }) => {
      for (const body of ['1', '2', '2', '3']) cloud.send('jobs.fifo', body, { MessageGroupId: 'g', MessageDeduplicationId: body });
      const take = async (MaxNumberOfMessages) => bodiesOf(await receive('jobs.fifo', { MaxNumberOfMessages })).join('');
      const early = [await take(2), await take(10)];
      await sleep(31_000);
      return [...early, await take(10)];
    });
    expect(seen).toEqual(['12', '', '123']);
  });

  test('moves a message to its dead-letter queue, and a topic sends to its queues', async () => {
    const jobs = { name: 'jobs', attributes: { RedrivePolicy: { deadLetterTargetArn: 'failed', maxReceiveCount: 1 } } };
    const subscriptions = [{ topic: 'news', queue: 'jobs', attributes: { RawMessageDelivery: true } }];
    const seen = await using({ queues: [jobs, 'failed'], topics: ['news'], subscriptions }, async ({ cloud, sns, receive }) => {
      await sns.publish({ TopicArn: cloud.topicArn('news'), Message: 'a' });
      const deliveries = [await receive('jobs', { VisibilityTimeout: 1 }), await receive('jobs', { WaitTimeSeconds: 5 })];
      return [...deliveries, cloud.messages('failed')].map(bodiesOf);
    });
    expect(seen).toEqual([['a'], [], ['a']]);
  });
});

test('what it cannot simulate is refused by name, and changes nothing', async () => {
  let seen;
  const scenario = simulation('refused', async (sim) => {
    const { cloud, s3, sns } = await start(sim, { buckets: ['files'], topics: ['news'] });
    cloud.put('files', 'a', 'text');
    const errors = [
      await errorOf(s3.putObjectRetention({ Bucket: 'files', Key: 'a', Retention: { Mode: 'GOVERNANCE' } })),
      await errorOf(sns.subscribe({ TopicArn: cloud.topicArn('news'), Protocol: 'https', Endpoint: 'https://app/hook' })),
      await errorOf(sns.listPlatformApplications({})),
      await errorOf(s3.putBucketPolicy({ Bucket: 'files', Policy: '{}' })),
    ];
    await fetch('http://aws/', { method: 'POST', headers: { 'x-amz-target': 'DynamoDB_20120810.PutItem' }, body: '{}' });
    seen = [...errors, String(cloud.objects('files')[0].body)];
  });
  const { run } = await runHere(plainCase(scenario), { scenario, faults });
  expect(seen).toEqual(['NotImplemented', 'NotImplemented', 'NotImplemented', 'none', 'text']);
  expect(run.caveats.map(({ id }) => id.replace('refused/aws/', '')).sort()).toEqual([
    'ListPlatformApplications of SNS',
    'PutObjectRetention of S3',
    'a subscription with the protocol https',
    'the service dynamodb',
  ]);
});

test('a queue that does not exist is a caveat, unless the program only asks for it', async () => {
  const scenario = simulation('missing', async (sim) => {
    const { sqs, receive } = await start(sim, {});
    await errorOf(sqs.getQueueUrl({ QueueName: 'mails' }));
    await errorOf(receive('jobs'));
  });
  const { run } = await runHere(plainCase(scenario), { scenario, faults });
  expect(run.caveats.map(({ id }) => id)).toEqual(['aws/missing/queue/jobs']);
});

test('saved data comes back whole, however often', async () => {
  const seen = await using({ buckets: ['files'], queues: ['jobs.fifo'] }, async ({ cloud, s3, sqs, receive }) => {
    const send = (body) => cloud.send('jobs.fifo', body, { MessageGroupId: 'g', MessageDeduplicationId: body });
    cloud.put('files', 'a', 'text');
    send('1');
    const saved = saveAccount(accounts.get(cloud));
    const round = async () => {
      for (const body of ['1', '2']) send(body);
      const text = await (await s3.getObject({ Bucket: 'files', Key: 'a' })).Body.transformToString();
      const before = [text, bodiesOf(await receive('jobs.fifo', { MaxNumberOfMessages: 10 })), (await sqs.listQueues({})).QueueUrls.length];
      cloud.put('files', 'a', 'other');
      await sqs.createQueue({ QueueName: 'more' });
      restoreAccount(accounts.get(cloud), saved);
      return before;
    };
    return [await round(), await round(), await round()];
  });
  expect(seen).toEqual(Array.from({ length: 3 }, () => ['text', ['1', '2'], 1]));
});

/** What a producer and a consumer notice over some seeds. */
async function noticedUnder(only, queue) {
  const seen = new Set<string>();
  const scenario = simulation('faults of AWS', async (sim) => {
    const { cloud, s3, sqs, sns, receive } = await start(
      sim,
      { buckets: ['files'], queues: [queue], topics: ['news'] },
      { maxAttempts: 1 },
    );
    const QueueUrl = cloud.queueUrl(queue);
    const attempt = (promise, hasEffect) => promise.catch(({ name }) => void seen.add(`${name} ${hasEffect() ? 'done' : 'not done'}`));
    const received = [];
    for (const id of 'abcdefgh') {
      const fifo = queue.endsWith('.fifo') && { MessageGroupId: 'g', MessageDeduplicationId: id };
      await attempt(s3.putObject({ Bucket: 'files', Key: id, Body: id }), () => cloud.objects('files').at(-1)?.key === id);
      await attempt(sns.publish({ TopicArn: cloud.topicArn('news'), Message: id }), () => cloud.published('news').at(-1)?.body === id);
      await attempt(sqs.sendMessage({ QueueUrl, MessageBody: id, ...fifo }), () => bodiesOf(cloud.messages(queue)).includes(id));
      for (const { Body, ReceiptHandle } of await receive(queue, { MaxNumberOfMessages: 10 }).catch(() => [])) {
        if (received.includes(Body)) seen.add('twice');
        else if (received.some((other) => other > Body)) seen.add('overtaken');
        received.push(Body);
        await errorOf(sqs.deleteMessage({ QueueUrl, ReceiptHandle }));
      }
      await sleep(500);
    }
  });
  await prepareHere(scenario);
  for (let seed = 0; seed < 4; seed++) {
    const { run } = await runHere(draw(seed, scenario, { faults, only }), { scenario, faults });
    expect(run.verdict, run.reason).toBe('pass');
  }
  return [...seen].sort();
}

test.each([
  [['service/aws-duplicate-message'], 'jobs', ['twice']],
  [['service/aws-late-message'], 'jobs', ['overtaken']],
  [['service/aws-duplicate-message', 'service/aws-late-message'], 'jobs.fifo', []],
  [['service/aws-throttled'], 'jobs', ['SlowDown not done', 'ThrottlingException not done']],
  [['service/aws-error-after-write'], 'jobs', ['InternalError done', 'InternalFailure done']],
])('%j on the queue %s gives %j', { tags: 'slow' }, async (only, queue, expected) =>
  expect(await noticedUnder(only, queue)).toEqual(expected),
);

test.each([[undefined], [['service/aws-duplicate-message']]])(
  'with the faults %j, a message at the start of a long test comes twice',
  { tags: 'slow' },
  async (only) => {
    let repeated = 0;
    const scenario = simulation('an early message', { faults: only ?? 'swarm' }, async (sim) => {
      const { cloud, receive } = await start(sim, { queues: ['jobs'] });
      cloud.send('jobs', 'a');
      await errorOf(receive('jobs', { WaitTimeSeconds: 1 }));
      repeated += cloud.messages('jobs').length - 1;
      await sleep(30_000);
    });
    await prepareHere(scenario);
    for (let seed = 0; seed < 30; seed++) await runHere(draw(seed, scenario, { faults }), { scenario, faults });
    expect(repeated).toBeGreaterThanOrEqual(only === undefined ? 3 : 6);
  },
);

test.each([
  [{ bucket: [] }, /buckets/],
  [{ queues: 'jobs' }, /queues must be an array/],
  [{ buckets: ['My_Files'] }, /does not allow the name "My_Files"/],
  [{ queues: [{ name: 'jobs', attributes: { visibilityTimeout: 5 } }] }, /VisibilityTimeout/],
  [{ queues: [{ name: 'jobs', attributes: { VisibilityTimeout: '5s' } }] }, /whole number, not 5s/],
  [
    { queues: [{ name: 'jobs', attributes: { RedrivePolicy: { deadLetterTargetArn: 'x', maxReceiveCount: 1 } } }] },
    /"x"; add that to queues/,
  ],
  [{ queues: ['jobs'], subscriptions: [{ topic: 'news', queue: 'jobs' }] }, /"news"; add that to topics/],
  [{ region: 'EU West' }, /region must look like/],
])('the options %j are refused', (options, message) => expect(() => aws(options)).toThrow(message));

test('its methods name what there is', async () => {
  await using({ queues: ['jobs'] }, ({ cloud }) => expect(() => cloud.messages('job')).toThrow(/no queue 'job'; it has jobs/));
});
