auth: {rbac: {create: false}}
