/** Students enrol in a course with one seat. */
import express from 'express';
import mysql from 'mysql2/promise';

const pool = mysql.createPool(process.env.DATABASE_URL);
// If this machine loses power, the server would otherwise keep its locks for eight hours.
pool.pool.on('connection', (db) => db.query('set wait_timeout = 10'));

const FIND_STUDENT = 'select id from students where name = ?';

async function enrol(db, name) {
  // The first plain select fixes what all later ones see, even those after a lock.
  if (process.env.BUG) await db.execute(FIND_STUDENT, [name]);
  const [[course]] = await db.execute('select seats from courses where id = 1 for update');
  const [[student]] = await db.execute(FIND_STUDENT, [name]);
  const [taken] = await db.execute('select student from enrolments');
  if (taken.some((row) => row.student === student.id)) return 200;
  if (taken.length >= course.seats) return 422;
  await db.execute('insert into enrolments (student) values (?)', [student.id]);
  return 200;
}

express()
  .post('/enrolments/:name', async (request, response) => {
    const db = await pool.getConnection();
    try {
      await db.beginTransaction();
      const status = await enrol(db, request.params.name);
      await db.commit();
      db.release();
      response.sendStatus(status);
    } catch {
      db.destroy();
      response.sendStatus(503);
    }
  })
  .listen(3000);
