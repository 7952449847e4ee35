import { aws, defineRaces, postgres } from 'kelpie-dst';

export default defineRaces({
  app: './server.js',
  hosts: {
    aws: aws({ buckets: [{ name: 'receipts', notifies: 'uploads' }], queues: ['uploads'] }),
    db: postgres({ schema: { files: './schema.sql' } }),
    worker: { program: './worker.js', env: { QUEUE_URL: 'http://aws/000000000000/uploads', BUG: process.env.BUG ?? '' } },
  },
  requests: { upload: ['PUT', '/taxi.json', { cents: 900 }] },
});
