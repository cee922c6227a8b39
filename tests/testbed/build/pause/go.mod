module muster/testbed/pause

go 1.27.0
