module muster/testbed/delay

go 1.25.0
