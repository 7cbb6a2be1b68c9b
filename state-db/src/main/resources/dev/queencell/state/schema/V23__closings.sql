-- A closed tenant is suspended until deletion_at, and can be reopened with status_before_closing until then.
-- closed_by is the admin's address, or NULL where dormancy has closed the tenant. closing_mailed tells that the SMTP
-- server has accepted a mail with the date. A reopening counts as activity.
ALTER TABLE tenants
  ADD COLUMN closed_at             timestamptz,
  ADD COLUMN closed_by             text,
  ADD COLUMN deletion_at           timestamptz,
  ADD COLUMN status_before_closing text,
  ADD COLUMN closing_mailed        boolean NOT NULL DEFAULT false,
  ADD COLUMN reopened_at           timestamptz;
CREATE INDEX tenants_deletion ON tenants (deletion_at) WHERE deletion_at IS NOT NULL;

-- Operators are mailed about closings.
CREATE INDEX users_operator ON users (email) WHERE is_operator;
