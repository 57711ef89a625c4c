module example.dev/stacks

go 1.22
