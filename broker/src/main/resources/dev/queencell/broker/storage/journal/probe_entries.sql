-- Whether an owner's last commit of entries is the one of this version; by primary key.
SELECT FROM queen.entry_marks WHERE epoch = ? AND version = ?
