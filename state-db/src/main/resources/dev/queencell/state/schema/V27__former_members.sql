-- Whether the account has ever lost a role. Such an account returns to a tenant only by accepting an invitation.
ALTER TABLE users ADD COLUMN was_removed boolean NOT NULL DEFAULT false;
UPDATE users SET was_removed = true WHERE id::text IN (SELECT target FROM operations WHERE action = 'member_revoked');
