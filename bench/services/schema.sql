create table jobs (id int primary key, state text not null default 'due', step int not null default 0, due_at timestamptz not null default now(), worker text);
create table steps (job int references jobs, step int, primary key (job, step));

-- Job libraries name their tables at run time, so PostgreSQL plans each statement again. The poll reads the clock.
create function claim(queue text, claimant text) returns table (id int, step int) language plpgsql as $$
begin
  execute format('update %I set state = ''due'' where state = ''claimed'' and due_at <= $1', queue) using clock_timestamp();
  return query execute format(
    'with next as (select id from %1$I where state = ''due'' and due_at <= $1 order by due_at, id limit 1 for update skip locked)
     update %1$I j set state = ''claimed'', worker = $2, due_at = $1 + interval ''5 seconds'' from next where j.id = next.id returning j.id, j.step', queue)
    using clock_timestamp(), claimant;
end $$;

-- A job has four steps, and rests for two seconds after the first.
create function advance(queue text, job int, done int) returns void language plpgsql as $$
begin
  execute format('select from %I where id = $1 for update', queue) using job;
  execute 'insert into steps values ($1, $2) on conflict do nothing' using job, done;
  execute format('update %I set step = $2 + 1, state = $3, due_at = $4 where id = $1 and step = $2', queue)
    using job, done, case when done = 3 then 'done' else 'due' end, clock_timestamp() + case when done = 0 then interval '2 seconds' else interval '0' end;
end $$;
