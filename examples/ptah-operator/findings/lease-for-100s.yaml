# Stands for a neighbour that holds the database. The name follows from the migration's target, and
# the manager counts the duration from when it first sees the Lease.
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: ptah-t-vnyijlsp73mqycvncxqekbfbx4soinxglwesk6pktofgtigoxl7q, namespace: ptah}
spec: {holderIdentity: neighbour, leaseDurationSeconds: 100, renewTime: '2027-01-04T13:01:05.000000Z'}
