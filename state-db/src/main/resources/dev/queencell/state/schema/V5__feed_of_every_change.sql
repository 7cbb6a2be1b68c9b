-- A proxy keeps clusters and keys for as long as the change feed says nothing about them. The service
-- announces its own changes, and marks its sessions with queencell.announces. These triggers announce what
-- any other session changes. They run at the commit, so that the feed's lock stays a transaction's last.

CREATE FUNCTION announce_change() RETURNS trigger LANGUAGE plpgsql SET search_path FROM CURRENT AS $$
BEGIN
  PERFORM pg_advisory_xact_lock(7140230915);
  CASE TG_ARGV[0]
    WHEN 'cluster' THEN
      INSERT INTO changes (kind, cluster_id, cluster_slug)
      SELECT DISTINCT 'cluster', id, slug
      FROM (VALUES (OLD.id, OLD.slug), (NEW.id, NEW.slug)) AS named (id, slug)
      WHERE id IS NOT NULL;
    WHEN 'tenant' THEN
      INSERT INTO changes (kind, cluster_id, cluster_slug)
      SELECT 'cluster', id, slug FROM clusters WHERE tenant_id = NEW.id;
    WHEN 'of_cluster' THEN
      INSERT INTO changes (kind, cluster_id, cluster_slug)
      SELECT 'cluster', id, slug FROM clusters WHERE id IN (OLD.cluster_id, NEW.cluster_id);
    WHEN 'key' THEN
      INSERT INTO changes (kind, cluster_id, key_hash)
      SELECT DISTINCT 'key', cluster_id, key_hash
      FROM (VALUES (OLD.cluster_id, OLD.key_hash), (NEW.cluster_id, NEW.key_hash)) AS named (cluster_id, key_hash)
      WHERE key_hash IS NOT NULL;
    ELSE
      INSERT INTO changes (kind) VALUES (TG_ARGV[0]);
  END CASE;
  RETURN NULL;
END
$$;

DO $$
DECLARE
  watched record;
BEGIN
  FOR watched IN
    SELECT * FROM (VALUES
      ('clusters', 'INSERT OR UPDATE OR DELETE', 'cluster'),
      ('tenants', 'UPDATE OF status', 'tenant'),
      ('api_keys', 'INSERT OR DELETE OR UPDATE OF id, cluster_id, name, key_hash, scopes, revoked_at, expires_at', 'key'),
      ('storage_states', 'INSERT OR UPDATE OR DELETE', 'of_cluster'),
      ('usage_months', 'INSERT OR UPDATE OR DELETE', 'of_cluster'),
      ('plans', 'UPDATE', 'all'),
      ('cells', 'UPDATE', 'all'),
      ('edge_settings', 'UPDATE', 'settings')
    ) AS tables (name, events, kind)
  LOOP
    EXECUTE format(
      'CREATE CONSTRAINT TRIGGER announce AFTER %s ON %I DEFERRABLE INITIALLY DEFERRED FOR EACH ROW
       WHEN (current_setting(''queencell.announces'', true) IS DISTINCT FROM ''on'')
       EXECUTE FUNCTION announce_change(%L)', watched.events, watched.name, watched.kind);
  END LOOP;
END
$$;

CREATE TRIGGER announce_truncate AFTER TRUNCATE ON api_keys EXECUTE FUNCTION announce_change('all');
CREATE TRIGGER announce_truncate AFTER TRUNCATE ON storage_states EXECUTE FUNCTION announce_change('all');
CREATE TRIGGER announce_truncate AFTER TRUNCATE ON usage_months EXECUTE FUNCTION announce_change('all');

-- The month (UTC) whose beginning was announced last: every monthly block ends with it.
ALTER TABLE feed ADD COLUMN month date NOT NULL DEFAULT date_trunc('month', now() AT TIME ZONE 'UTC')::date;
