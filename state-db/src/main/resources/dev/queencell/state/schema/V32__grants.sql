-- An API key has scopes or grants. One with grants has no scopes, so a proxy that knows no grants allows it nothing.
ALTER TABLE api_keys
  ADD COLUMN grants jsonb,
  DROP CONSTRAINT api_keys_scopes_check,
  ADD CONSTRAINT api_keys_scopes_check
    CHECK ((cardinality(scopes) > 0) = (grants IS NULL) AND scopes <@ ARRAY['produce', 'consume', 'admin', 'read']);

DROP TRIGGER announce ON api_keys;
CREATE CONSTRAINT TRIGGER announce
AFTER INSERT OR DELETE OR UPDATE OF id, cluster_id, name, key_hash, scopes, grants, revoked_at, expires_at ON api_keys
DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
WHEN (current_setting('queencell.announces', true) IS DISTINCT FROM 'on')
EXECUTE FUNCTION announce_change('key');
ALTER TABLE api_keys ENABLE ALWAYS TRIGGER announce;
