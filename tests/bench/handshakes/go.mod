module queencell/handshakes

go 1.27
