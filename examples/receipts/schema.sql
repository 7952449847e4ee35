create table expenses (id text primary key, cents int not null);
