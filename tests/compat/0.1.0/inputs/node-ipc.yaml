cluster: other
node: n1
data_dir: other-ipc
peer: tcp://127.0.0.1:7510
client: ["ipc://client.sock", "tcp://127.0.0.1:7511"]
nodes:
  n1: {peer: "tcp://127.0.0.1:7510", client: "ipc://client.sock"}
  n2: {peer: "tcp://127.0.0.1:7520", client: "ipc://client.sock"}
