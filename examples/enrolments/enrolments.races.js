import { defineRaces, mysql } from 'kelpie-dst';

export default defineRaces({
  app: './server.js',
  env: { DATABASE_URL: 'mysql://app:password@db/school', BUG: process.env.BUG ?? '' },
  hosts: { db: mysql({ schema: { files: './schema.sql' } }) },
  requests: {
    ann: ['POST', '/enrolments/ann'],
    ben: ['POST', '/enrolments/ben'],
  },
});
