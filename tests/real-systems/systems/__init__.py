"""One module per system, with its client protocol and the commands that start it."""

from cluster import Cluster

from .couchdb import CouchDb, CouchDbReplication
from .etcd import Etcd
from .mongodb import MongoDb
from .patroni import Patroni
from .postgresql import Postgresql
from .redis_sentinel import RedisSentinel

# The keys are the names of the files in experiments/.
SYSTEMS: dict[str, type[Cluster]] = {
    "couchdb": CouchDb,
    "couchdb-replication": CouchDbReplication,
    "etcd": Etcd,
    "mongodb": MongoDb,
    "patroni": Patroni,
    "postgresql": Postgresql,
    "redis-sentinel": RedisSentinel,
}
