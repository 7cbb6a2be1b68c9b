-- The outcomes of the attempts to send mail, over all processes of the service.
CREATE TABLE mail_health (
  only_row             boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  sent                 bigint  NOT NULL DEFAULT 0,
  failed_attempts      bigint  NOT NULL DEFAULT 0,
  dropped              bigint  NOT NULL DEFAULT 0,
  consecutive_failures bigint  NOT NULL DEFAULT 0,
  last_error           text,
  last_failed_at       timestamptz
);
INSERT INTO mail_health DEFAULT VALUES;

-- The outcome of the last attempt to mail a link; NULL before the first attempt, and for a link that is not mailed.
ALTER TABLE links ADD COLUMN mail_status text CHECK (mail_status IN ('sent', 'retrying', 'rejected', 'dropped'));

-- The tokens of a link's earlier mails. An attempt that timed out may have been delivered, so its token stays valid.
CREATE TABLE link_tokens (
  token_hash text PRIMARY KEY,
  link_id    uuid NOT NULL REFERENCES links (id) ON DELETE CASCADE
);
CREATE INDEX link_tokens_link ON link_tokens (link_id);
