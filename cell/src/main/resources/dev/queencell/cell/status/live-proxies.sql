-- The settings in force at each live proxy, as options of `up`; null for one that does not tell them. Reads a row for
-- each proxy.
SELECT '--enforce ' || coalesce(s.enforce, p.enforce)::integer || ' --targets ' || p.targets
FROM queen_proxy.live_proxies p, queen_proxy.edge_settings s
