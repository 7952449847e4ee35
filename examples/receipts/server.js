/** Stores each receipt in S3, which then notifies the worker's queue. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { S3 } from '@aws-sdk/client-s3';

const s3 = new S3({ requestHandler: { requestTimeout: 5_000, throwOnRequestTimeout: true } });

async function store(request, response) {
  try {
    await s3.putObject({ Bucket: 'receipts', Key: request.url.slice(1), Body: await text(request) });
    response.writeHead(202).end();
  } catch {
    response.writeHead(503).end();
  }
}

createServer((request, response) => void store(request, response)).listen(3000);
