# One node for development, under the user id that the platform assigns.
nodes: 1
userId: auto
storage: {size: 1Gi}
registry: {enabled: true}
console: {enabled: true, readOnly: true}
