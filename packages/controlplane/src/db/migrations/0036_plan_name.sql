-- The name of the governance plan that activates a rollout. It may have spaces, which a release name cannot.
-- Null when no plan does, and in older rollouts, whose plan is named after their release or upgrade.

alter table rollouts add column plan_name text;
