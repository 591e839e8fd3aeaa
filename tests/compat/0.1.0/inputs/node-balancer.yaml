cluster: other
node: n1
data_dir: other-balancer
peer: tcp://127.0.0.1:7510
client: tcp://127.0.0.1:7511
nodes:
  n1: {peer: "tcp://127.0.0.1:7510", client: "tcp://127.0.0.1:7500"}
  n2: {peer: "tcp://127.0.0.1:7520", client: "tcp://127.0.0.1:7500"}
