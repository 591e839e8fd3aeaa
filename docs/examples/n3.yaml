# Node n3 of the sample cluster, run from the top of the repository:
#   shardgated --config docs/examples/n3.yaml
cluster: demo
node: n3
data_dir: var/n3
peer: tcp://127.0.0.1:7430
client: tcp://127.0.0.1:7431
nodes: # The initial members, the same on every node.
  n1: {peer: tcp://127.0.0.1:7410, client: tcp://127.0.0.1:7411}
  n2: {peer: tcp://127.0.0.1:7420, client: tcp://127.0.0.1:7421}
  n3: {peer: tcp://127.0.0.1:7430, client: tcp://127.0.0.1:7431}
lanes: 1
