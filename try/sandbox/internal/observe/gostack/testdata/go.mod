module example.dev/operator

go 1.22
