-- Whom a key stands for in a two-person rule. A new key stands for its creator until it is confirmed on the server.
-- Existing keys were handed out when two keys of one admin counted as two people, so they go on counting that way.
alter table api_keys add column holder text not null default 'assumed'
  check (holder in ('creator', 'confirmed', 'assumed'));
alter table api_keys alter column holder set default 'creator';
