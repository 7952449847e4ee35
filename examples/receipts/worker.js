/** Books each new receipt as an expense. */
import { setTimeout as sleep } from 'node:timers/promises';
import { S3 } from '@aws-sdk/client-s3';
import { SQS } from '@aws-sdk/client-sqs';
import pg from 'pg';

const requestHandler = { requestTimeout: 30_000, throwOnRequestTimeout: true };
const s3 = new S3({ requestHandler });
const sqs = new SQS({ requestHandler });
const pool = new pg.Pool({ connectionString: 'postgres://postgres@db/app', connectionTimeoutMillis: 5_000, query_timeout: 5_000 });
pool.on('error', console.error).on('connect', (client) => client.on('error', console.error));
const { QUEUE_URL: QueueUrl, BUG } = process.env;

async function book(key) {
  const { Body } = await s3.getObject({ Bucket: 'receipts', Key: key });
  const { cents } = JSON.parse(await Body.transformToString());
  // With the bug, each delivery has an id of its own.
  const id = BUG ? crypto.randomUUID() : key;
  await pool.query('insert into expenses values ($1, $2) on conflict do nothing', [id, cents]);
}

for (;;) {
  try {
    const { Messages = [] } = await sqs.receiveMessage({ QueueUrl, WaitTimeSeconds: 20 });
    for (const { Body, ReceiptHandle } of Messages) {
      await book(JSON.parse(Body).Records[0].s3.object.key);
      await sqs.deleteMessage({ QueueUrl, ReceiptHandle });
    }
  } catch (error) {
    console.error(error.message);
    await sleep(1_000);
  }
}
