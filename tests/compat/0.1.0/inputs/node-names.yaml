cluster: other
node: n1
data_dir: other-names
peer: tcp://localhost:7510
client: tcp://localhost:7511
nodes:
  n1: {peer: "tcp://localhost:7510", client: "tcp://localhost:7511"}
  n2: {peer: "tcp://localhost:7520", client: "tcp://localhost:7521"}
