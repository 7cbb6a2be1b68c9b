-- sign_ins has the account's latest sign-ins, newest first. security_mails counts the mails about the account's
-- password and second factor on security_mail_day.
ALTER TABLE users
  ADD COLUMN sign_ins          jsonb   NOT NULL DEFAULT '[]',
  ADD COLUMN security_mail_day date,
  ADD COLUMN security_mails    integer NOT NULL DEFAULT 0;

-- A TOTP secret counts once a first code has confirmed it. last_step is the time step of the last accepted code, so
-- that no code works twice. recovery_hashes has the SHA-256 of each unused recovery code.
CREATE TABLE second_factors (
  user_id         uuid    PRIMARY KEY REFERENCES users (id) ON DELETE CASCADE,
  secret          text    NOT NULL,
  confirmed       boolean NOT NULL DEFAULT false,
  last_step       bigint  NOT NULL DEFAULT 0,
  recovery_hashes text[]  NOT NULL DEFAULT '{}'
);
