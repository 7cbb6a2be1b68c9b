-- There is a row already after a restart within its minute. A slot holds 23 days (HistoryTiers).
INSERT INTO queen.cell_minutes (minute, cpu_percent, resident_bytes, heap_bytes, sessions, uptime_seconds, slot)
VALUES (?1, ?2, ?3, ?4, ?5, ?6, mod(?1::integer / (23 * 1440), 6))
ON CONFLICT (minute, slot) DO NOTHING
