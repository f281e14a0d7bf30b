-- With node_type '*', the types that a rollout is for, in their order. Null then means every type.
alter table rollouts add column node_types text[];
