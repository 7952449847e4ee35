create table students (id int auto_increment primary key, name varchar(40) not null unique);
create table courses (id int primary key, seats int not null);
create table enrolments (id int auto_increment primary key, student int not null, at datetime(3) not null default now(3));

insert into students (name) values ('ann'), ('ben');
insert into courses values (1, 1);
