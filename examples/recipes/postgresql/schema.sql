create table step_results (effect_id text primary key, result json, created timestamptz not null default now());
create table accounts (name text primary key, balance bigint not null);
