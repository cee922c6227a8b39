module muster/testbed/delay

go 1.27.0
