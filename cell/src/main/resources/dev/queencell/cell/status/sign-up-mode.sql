-- Who may sign up: off, code or open. Reads the table's only row.
SELECT mode FROM queen_proxy.sign_up
