"""
A client of Consul's Subscribe protocol, made of python3-h2 and python3-protobuf.
It keeps the instances of each stream as a Consul agent does.
"""
import socket
import struct
import urllib.parse

import h2.connection
import h2.events
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory
from google.protobuf import duration_pb2, struct_pb2

PATH = "/subscribe.StateChangeSubscription/Subscribe"
HANGS_S = 180

# NUMBER:NAME[:TYPE], where the default type is a string and * means repeated.
MESSAGES = {
    "Request": "1:Topic:int 2:Key 3:Token 4:Index:int 5:Datacenter 8:PeerName "
    "10:NamedSubject:Subject 1000:Digest:int 1001:History:int 1002:Resume:bool",
    "Subject": "1:Key",
    "Event": "1:Index:int 2:EndOfSnapshot:bool 3:NewSnapshotToFollow:bool 4:Batch:Batch "
    "10:Update:Update",
    "Batch": "1:Events:*Event",
    "Update": "1:Op:int 2:Instance:Instance 1002:History:int 1003:Digest:int",
    "Instance": "1:Node:Node 2:Service:Service 3:Checks:*Check",
    "Node": "1:ID 2:Node 3:Address 4:Datacenter 5:TaggedAddresses:*Pair 6:Meta:*Pair "
    "7:Raft:Raft",
    "Service": "1:Kind 2:ID 3:Service 4:Tags:*str 5:Address 6:Meta:*Pair 7:Port:int "
    "8:Weights:Weights 9:EnableTagOverride:bool 11:Proxy:Proxy 14:Raft:Raft "
    "15:TaggedAddresses:*AddressPair",
    "Check": "1:Node 2:CheckID 3:Name 4:Status 5:Notes 6:Output 7:ServiceID 8:ServiceName "
    "9:ServiceTags:*str 10:Definition:Definition 11:Raft:Raft",
    "Definition": "1:HTTP 3:Header:*HeaderPair 4:Method 6:Interval:google.protobuf.Duration",
    "Proxy": "1:DestinationServiceName 5:Config:google.protobuf.Struct 6:Upstreams:*Upstream "
    "8:Expose:Expose",
    "Upstream": "3:DestinationName 6:LocalBindPort:int",
    "Expose": "2:Paths:*Path",
    "Path": "1:ListenerPort:int 2:Path 3:LocalPathPort:int",
    "Pair": "1:Key 2:Value",
    "AddressPair": "1:Key 2:Value:Address",
    "Address": "1:Address 2:Port:int",
    "HeaderPair": "1:Key 2:Value:Values",
    "Values": "1:Values:*str",
    "Weights": "1:Passing:int 2:Warning:int",
    "Raft": "1:CreateIndex:int 2:ModifyIndex:int",
}


def message_classes():
    field = descriptor_pb2.FieldDescriptorProto
    scalars = {"str": field.TYPE_STRING, "int": field.TYPE_INT64, "bool": field.TYPE_BOOL}
    pool = descriptor_pool.Default()
    file = descriptor_pb2.FileDescriptorProto(
        name="subscribe.proto", syntax="proto3",
        dependency=[struct_pb2.DESCRIPTOR.name, duration_pb2.DESCRIPTOR.name])
    for message, fields in MESSAGES.items():
        m = file.message_type.add(name=message)
        for text in fields.split():
            number, name, kind = (text + ":str").split(":")[:3]
            f = m.field.add(name=name, number=int(number),
                            type=scalars.get(kind.lstrip("*"), field.TYPE_MESSAGE),
                            label=field.LABEL_REPEATED if kind[0] == "*" else field.LABEL_OPTIONAL)
            if f.type == field.TYPE_MESSAGE:
                f.type_name = "." + kind.lstrip("*")
    pool.AddSerializedFile(file.SerializeToString())
    factory = message_factory.MessageFactory(pool)
    return [factory.GetPrototype(pool.FindMessageTypeByName(name)) for name in ("Request", "Event")]


Request, Event = message_classes()


def framed(body):
    return struct.pack(">BI", 0, len(body)) + body


class Stream:
    def __init__(self):
        self.unread = b""
        self.received = 0       # bytes of messages
        self.events = []
        self.instances = {}     # by node and service ID
        self.ready = False      # the snapshot is complete
        self.index = 0
        self.end = None         # status and message

    def feed(self, data):
        self.received += len(data)
        self.unread += data
        while len(self.unread) >= 5:
            end = 5 + struct.unpack(">I", self.unread[1:5])[0]
            if len(self.unread) < end:
                return
            self.apply(Event.FromString(self.unread[5:end]))
            self.unread = self.unread[end:]

    def apply(self, event):
        self.events.append(event)
        self.ready |= event.EndOfSnapshot
        self.index = event.Index
        for update in [e.Update for e in [event, *event.Batch.Events] if e.HasField("Update")]:
            if not update.HasField("Instance"):     # a row topic
                continue
            key = update.Instance.Node.Node, update.Instance.Service.ID
            if update.Op == 0:
                self.instances[key] = update.Instance
            else:
                del self.instances[key]


class Connection:
    """Speaks HTTP/2 on a socket whose type byte has been sent."""

    def __init__(self, sock):
        self.sock = sock
        self.streams = {}
        self.pongs = 0
        self.withheld = None    # a list while flow control is held back
        self.h2 = h2.connection.H2Connection()
        self.h2.initiate_connection()

    def call(self, data, path=PATH):
        number = self.h2.get_next_available_stream_id()
        self.h2.send_headers(number, [
            (":method", "POST"), (":scheme", "http"), (":path", path), (":authority", "dc1"),
            ("content-type", "application/grpc"), ("te", "trailers")])
        self.h2.send_data(number, data, end_stream=True)
        self.streams[number] = Stream()
        return self.streams[number]

    def subscribe(self, **fields):
        """Returns the stream once it has its snapshot, or has ended."""
        request = Request(**{"Topic": 1, "Datacenter": "dc1", **fields})
        stream = self.call(framed(request.SerializeToString()))
        self.until(lambda: stream.ready or stream.end)
        return stream

    def ended(self, stream):
        self.until(lambda: stream.end)
        return stream.end

    def ping(self):
        before = self.pongs
        self.h2.ping(b"12345678")
        self.until(lambda: self.pongs > before)

    def release(self):
        for event in self.withheld:
            self.h2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
        self.withheld = None

    def until(self, condition):
        while not condition():
            self.sock.sendall(self.h2.data_to_send())
            data = self.sock.recv(65536)
            if not data:
                raise ConnectionError("closed by the server")
            for event in self.h2.receive_data(data):
                self.handle(event)

    def handle(self, event):
        if isinstance(event, h2.events.DataReceived):
            self.streams[event.stream_id].feed(event.data)
            if self.withheld is None:
                self.h2.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
            else:
                self.withheld.append(event)
        elif isinstance(event, (h2.events.ResponseReceived, h2.events.TrailersReceived)):
            headers = dict(event.headers)
            if b"grpc-status" in headers:
                message = urllib.parse.unquote(headers[b"grpc-message"].decode())
                self.streams[event.stream_id].end = int(headers[b"grpc-status"]), message
        elif isinstance(event, h2.events.PingAckReceived):
            self.pongs += 1


def connect(host, before=b"\x08", tls=None, inside=b""):
    """Sends some bytes, starts TLS if there is a context, and sends some more."""
    sock = socket.create_connection((host, 8300), HANGS_S)
    sock.sendall(before)
    if tls:
        sock = tls.wrap_socket(sock, server_hostname="server.dc1.consul")
        sock.sendall(inside)
    return Connection(sock)
