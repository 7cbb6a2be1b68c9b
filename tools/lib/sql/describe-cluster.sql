-- Between << and >>: a cluster's namespace, and its description for RestoreCommand.java as JSON in base64. Takes its
-- slug or namespace in the setting queencell.cluster, and the backup's time in queencell.backup_at. The backup may be of any
-- release, so later columns are read by name.
SELECT format('<<%s %s>>', c.broker_tenant_uuid, translate(encode(convert_to(jsonb_build_object(
  'broker_tenant_uuid', c.broker_tenant_uuid,
  'backup_at_seconds', current_setting('queencell.backup_at')::bigint,
  'original', jsonb_build_object(
    'slug', c.slug, 'plan', p.code, 'cell', l.slug, 'overrides', c.limit_overrides,
    'tenant', jsonb_build_object(
      'id', t.id, 'slug', t.slug, 'name', t.name, 'terms_accepted_by', to_jsonb(t) -> 'terms_accepted_by',
      'terms_accepted_at_seconds', ceil(extract(epoch FROM (to_jsonb(t) ->> 'terms_accepted_at')::timestamptz))::bigint)),
  'members', ARRAY(
    SELECT jsonb_build_object('email', u.email, 'role', r.role)
    FROM queen_proxy.cluster_roles r JOIN queen_proxy.users u ON u.id = r.user_id
    WHERE r.cluster_id = c.id ORDER BY u.email))::text, 'UTF8'), 'base64'), chr(10), ''))
FROM queen_proxy.clusters c
JOIN queen_proxy.tenants t ON t.id = c.tenant_id
JOIN queen_proxy.plans p ON p.id = c.plan_id
JOIN queen_proxy.cells l ON l.id = c.cell_id
WHERE current_setting('queencell.cluster') IN (c.slug, c.broker_tenant_uuid::text);
